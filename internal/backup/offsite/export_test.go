package offsite

// SetLimit lowers the number of entries that a listing may have.
func (c *Catalog) SetLimit(entries int) { c.limit = entries }
