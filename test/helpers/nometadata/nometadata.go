// Package nometadata keeps the clouds' libraries from dialing their metadata addresses.
package nometadata

// Env returns the variables for a process that a test starts. A test with a stand-in appends its own.
// Google's and Azure's libraries have no switch, so they get port 0 of loopback, on which nothing can listen.
func Env() []string {
	return []string{
		"AWS_EC2_METADATA_DISABLED=true",
		"GCE_METADATA_HOST=127.0.0.1:0",
		"IDENTITY_ENDPOINT=http://127.0.0.1:0",
		"IDENTITY_HEADER=none",
	}
}
