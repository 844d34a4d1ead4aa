package s3test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// The kinds of a pod's identity.
const (
	WebIdentity = "WEB_IDENTITY"
	Container   = "CONTAINER"
)

// SetIdentity gives the test's process a pod's identity, or none if kind is empty. All requests for keys
// go to issuer, a URL. SetIdentity returns the file with the pod's token, which is "pod" at first.
func SetIdentity(t *testing.T, kind, issuer string) (tokenFile string) {
	t.Helper()
	tokenFile = filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(tokenFile, []byte("pod"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("AWS_ENDPOINT_URL_STS", issuer)
	t.Setenv("AWS_ROLE_ARN", "arn:aws:iam::1:role/test")
	t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", map[string]string{WebIdentity: tokenFile}[kind])
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", map[string]string{Container: issuer}[kind])
	t.Setenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "")
	t.Setenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", tokenFile)
	return tokenFile
}

// IssueKeys answers as STS or the Pod Identity agent does. The keys last for an hour, and their
// session token is "for-" and the pod's token.
func IssueKeys(w http.ResponseWriter, r *http.Request) {
	end := time.Now().Add(time.Hour).Format(time.RFC3339)
	if r.Method == http.MethodGet {
		fmt.Fprintf(w, `{"AccessKeyId": "a", "SecretAccessKey": "s", "Token": "for-%s", "Expiration": %q}`, r.Header.Get("Authorization"), end)
		return
	}
	fmt.Fprintf(w, `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult><Credentials>
<AccessKeyId>a</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>for-%s</SessionToken><Expiration>%s</Expiration>
</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`, r.FormValue("WebIdentityToken"), end)
}
