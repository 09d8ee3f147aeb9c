// Command strongroom-kms-pkcs11 is the pkcs11 seal. The server starts it as a KMS plugin (ADR 37). It is a separate binary because loading
// a PKCS#11 library needs cgo.
package main
