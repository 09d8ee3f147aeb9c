/** The URL that the browser opened. The router drops repeated parameters from the query, so it loads this module first. */
export const initialUrl = new URL(location.href)
