// Package request groups what runs a request on an unsealed node: the gateway, and the built-in APIs, such as sys/ and identity/.
package request
