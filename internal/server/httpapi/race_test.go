//go:build race

package httpapi_test

// atOnce is how many tests run at once. The race detector makes clusters compute much more. Where several run at once on a
// busy machine, their leaders miss heartbeats and step down.
const atOnce = "1"

// defaultRun selects the most concurrent tests, by the start of their names. All of them would start hundreds of clusters.
const defaultRun = "^Test(ThreeNodes|Event|Forward|Wrap|Rekey|OnChangeWithSeaweedFS)"
