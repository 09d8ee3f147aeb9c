// Package mfa completes a login that needs a second factor.
package mfa
