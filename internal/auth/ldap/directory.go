package ldap

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/ldapconn"
)

// directory is a connection to an LDAP server, for one login or one renewal.
type directory struct {
	*ldapconn.Conn
	config *config
}

// connect connects to the first server that responds.
func (c *config) connect(ctx context.Context) (*directory, error) {
	conn, err := c.Dial(ctx)
	if err != nil {
		return nil, upstream("no LDAP server can be reached: check url, starttls and certificate in the auth method's config, and check that this server can connect to the URL", err)
	}
	return &directory{conn, c}, nil
}

// upstream says that the directory failed; cause is for the log.
func upstream(text string, cause error) error {
	return &engine.Error{Kind: engine.Upstream, Text: text, Err: cause}
}

// declined is upstream with text if the directory has answered, and says so if it has not.
func declined(text string, cause error) error {
	if _, ok := ldapconn.ResultCode(cause); !ok {
		text = "the LDAP server closed the connection or exceeded request_timeout: check the LDAP server's health, and try again"
	}
	if ldapconn.IsTooComplex(cause) {
		text = "the LDAP server's response needs too much memory: narrow userfilter or groupfilter"
	}
	return upstream(text, cause)
}

// as logs in to the directory as a user, and says whether it takes the password.
func (d *directory) as(who, password string) (bool, error) {
	if who == "" || password == "" { // a bind that proves nothing, and succeeds
		return false, nil
	}
	err := d.Bind(who, password)
	if err == nil || ldapconn.BindRefused(err) {
		return err == nil, nil
	}
	return false, declined("the LDAP server rejected the bind request: if the LDAP server requires TLS, use ldaps:// or starttls in the auth method's config; the LDAP response is in Strongroom's log", err)
}

// searches says whether the configuration names who may search for users.
func (c *config) searches() bool { return c.DiscoverDN || c.binds() }

// binds says whether that is an account.
func (c *config) binds() bool { return c.BindDN != "" && c.BindPass != "" }

// asSearcher logs in to the directory as binddn, or as nobody, as the configuration says.
func (d *directory) asSearcher() error {
	if !d.config.binds() {
		return d.asNobody()
	}
	_, err := d.asBindDN()
	return err
}

func (d *directory) asNobody() error {
	if err := d.UnauthenticatedBind(""); err != nil {
		return declined("the LDAP server refuses anonymous searches: set binddn and bindpass in the auth method's config", err)
	}
	return nil
}

// asBindDN logs in as binddn and returns the password that was right: while it is
// being changed, either may be.
func (d *directory) asBindDN() (engine.Secret, error) {
	var failed error
	for _, p := range []engine.Secret{d.config.NextPass, d.config.BindPass} {
		if p == "" {
			continue
		}
		if failed = d.Bind(d.config.BindDN, string(p)); failed == nil {
			return p, nil
		}
		if !ldapconn.BindRefused(failed) {
			break
		}
	}
	return "", declined("the LDAP server rejected the search account: check binddn and bindpass in the auth method's config", failed)
}

// tryOut says what a login by c would fail for, whoever logs in.
func (m *Method) tryOut(ctx context.Context, c *config) []string {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	d, err := c.connect(ctx)
	if err == nil {
		defer d.Close()
		if c.searches() {
			err = d.asSearcher()
		}
	}
	if err == nil {
		return nil
	}
	return []string{fmt.Sprintf("The configuration is stored, but logins currently fail: %v (%v)", err, errors.Unwrap(err))}
}
