// Package logical has the commands that work on any API path, such as read, write and list, and also unwrap and events.
package logical
