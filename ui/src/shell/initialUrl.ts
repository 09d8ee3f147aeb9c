/** The URL that the browser opened. The router rewrites the query, which rounds long numbers, so it loads this module first. */
export const initialUrl = new URL(location.href)
