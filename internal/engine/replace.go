package engine

// Replaces ends the Help of a route whose Write does not keep omitted parameters. All other routes must keep them.
const Replaces = " A POST or PUT replaces the stored values: omitted fields are reset."
