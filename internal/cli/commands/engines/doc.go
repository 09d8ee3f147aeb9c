// Package engines has the commands of single secrets engines other than KV: pki, ssh and transit.
package engines
