// Package base groups small packages that know nothing of secrets. They import no other part of the module.
package base
