package mysql

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

// Example is a valid connection_url.
const Example = "{{username}}:{{password}}@tcp(db.example.com:3306)/"

var (
	errMalformed = errors.New("it must have the form " + Example)

	hostName     = regexp.MustCompile(`^[A-Za-z0-9_.:%-]+$`)
	optionName   = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_.-]*$`)
	variableName = regexp.MustCompile(`^[a-z_][a-z0-9_.]*$`)
)

// unusedOptions are ignored, because this package decides how the driver sends queries and converts results.
var unusedOptions = []string{
	"charset", "checkConnLiveness", "clientFoundRows", "collation", "columnsWithAlias", "compress",
	"interpolateParams", "loc",
	"maxAllowedPacket", "multiStatements", "parseTime", "rejectReadOnly", "timeTruncate", "tinyInt1IsBool"}

// dsn is [user[:password]@][network(address)]/[database][?options].
type dsn struct{ user, password, endpoint, database, options string }

// splitDSN splits at the last slash and the last @ before it, as the driver does. So a password needs no escaping.
func splitDSN(text string) (d dsn, ok bool) {
	slash := strings.LastIndexByte(text, '/')
	if slash < 0 {
		return d, false
	}

	at := strings.LastIndexByte(text[:slash], '@')
	d.user, d.password, _ = strings.Cut(text[:max(at, 0)], ":")
	d.endpoint = text[at+1 : slash]
	d.database, d.options, _ = strings.Cut(text[slash+1:], "?")
	return d, true
}

// Mask hides a literal password in a connection_url that Open accepts.
func Mask(text string) string {
	d, _ := splitDSN(text)
	if d.password == "" || d.password == passwordPlaceholder {
		return text
	}
	return d.user + ":*****" + text[len(d.user)+1+len(d.password):]
}

// WithoutDatabase removes the default database from a connection_url that Open accepts.
func WithoutDatabase(text string) string {
	d, _ := splitDSN(text)
	slash := strings.LastIndexByte(text, '/') + 1
	return text[:slash] + text[slash+len(d.database):]
}

// driverConfig returns the driver's configuration. The driver's own parser is not used: it looks up names in global
// registries, reads time zone files, and quotes values in errors.
func driverConfig(s dbms.Settings) (*mysql.Config, error) {
	c := mysql.NewConfig()
	c.Logger = &mysql.NopLogger{}
	c.Timeout = connectTimeout

	if err := parseDSN(c, s); err != nil {
		return nil, fmt.Errorf("connection_url: %w", err)
	}
	if err := configureTLS(c, s); err != nil {
		return nil, err
	}

	return c, c.Apply(
		mysql.Charset("utf8mb4", ""),
		mysql.AddParam("autocommit", "1"),
		mysql.AddParam("wait_timeout", strconv.Itoa(int(waitTimeout/time.Second))))
}

// parseDSN copies connection_url into c. It substitutes the username and password after splitting, so they need no escaping.
func parseDSN(c *mysql.Config, s dbms.Settings) (err error) {
	d, ok := splitDSN(s.URL)
	isURL := strings.HasPrefix(d.password, "//") && strings.Contains(d.password, ":") // scheme://user:password@
	hasMisplacedPassword := strings.Contains(d.user+d.database, passwordPlaceholder)
	if !ok || d.user == "" || isURL || hasMisplacedPassword {
		return errMalformed
	}

	c.Net, c.Addr, err = parseEndpoint(d.endpoint)
	if err != nil {
		return err
	}
	c.DBName, err = url.PathUnescape(d.database)
	if err != nil {
		return errMalformed
	}

	if err := (dbms.Values{Name: s.Username, Password: s.Password}).CheckPlaceholders(d.user, d.password, c.DBName); err != nil {
		return err
	}
	fill := strings.NewReplacer("{{username}}", s.Username, passwordPlaceholder, string(s.Password))
	c.User, c.Passwd = fill.Replace(d.user), fill.Replace(d.password)
	c.DBName = strings.ReplaceAll(c.DBName, "{{username}}", s.Username)
	switch {
	case c.User == "":
		return errors.New("{{username}} is used, but the username parameter is not set")
	case strings.ContainsRune(c.User+c.DBName, 0):
		return errMalformed
	}

	return parseOptions(c, d.options)
}

// parseOptions applies the name=value pairs after the "?" of a DSN.
func parseOptions(c *mysql.Config, options string) error {
	for option := range strings.SplitSeq(options, "&") {
		if option == "" {
			continue
		}

		name, escaped, ok := strings.Cut(option, "=")
		value, err := url.QueryUnescape(escaped)
		validName := len(name) <= 64 && optionName.MatchString(name)
		validValue := err == nil && !strings.Contains(value, "{{")
		if !ok || !validName || !validValue {
			return errors.New("options must have the form ?name=value&name=value, with URL-encoded values and no placeholders")
		}
		if err := setOption(c, name, value); err != nil {
			return fmt.Errorf("the option %s %w", name, err)
		}
	}
	return nil
}

// parseEndpoint reads tcp(host:port).
func parseEndpoint(text string) (network, addr string, err error) {
	network, addr, _ = strings.Cut(text, "(")
	addr, closed := strings.CutSuffix(addr, ")")
	if network == "unix" {
		return "", "", errors.New("a Unix socket is not allowed, because the database may allow local logins without a password: " +
			"use tcp(host:port)")
	}

	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		host, port = strings.Trim(addr, "[]"), "3306"
	}

	n, err := strconv.ParseUint(port, 10, 16)
	validPort := err == nil && n != 0
	isTCP := slices.Contains([]string{"", "tcp", "tcp4", "tcp6"}, network)
	if !validPort || !closed || !hostName.MatchString(host) || !isTCP {
		return "", "", errMalformed
	}
	return cmp.Or(network, "tcp"), net.JoinHostPort(host, port), nil
}

// setOption applies one option. Its error continues a sentence that starts with the option's name.
func setOption(c *mysql.Config, name, value string) error {
	var refused bool // the option turns on a forbidden feature
	flags := map[string]*bool{
		"allowCleartextPasswords":  &c.AllowCleartextPasswords,
		"allowFallbackToPlaintext": &c.AllowFallbackToPlaintext,
		"allowNativePasswords":     &c.AllowNativePasswords,
		"allowAllFiles":            &refused,
		"allowOldPasswords":        &refused,
	}
	durations := map[string]*time.Duration{"timeout": &c.Timeout, "readTimeout": &c.ReadTimeout, "writeTimeout": &c.WriteTimeout}

	var err error
	switch {
	case flags[name] != nil:
		*flags[name], err = strconv.ParseBool(value)
		if err != nil {
			return errors.New("must be true or false")
		}
		if refused {
			return errors.New("is not allowed, because it would expose the password, or this server's files, to the database: " +
				"remove the option")
		}
	case durations[name] != nil:
		*durations[name], err = time.ParseDuration(value)
		if err != nil || *durations[name] < 0 {
			return errors.New("must be a duration such as 5s")
		}
	case name == "tls":
		c.TLSConfig = value
	case name == "connectionAttributes":
		c.ConnectionAttributes = value
	case slices.Contains(unusedOptions, name):
	case !variableName.MatchString(name) || name == "password" || strings.HasPrefix(name, "ssl") || strings.HasPrefix(name, "tls"):
		return errors.New("is not supported: remove it. For TLS, add tls=true to connection_url, or set tls_ca")
	default: // a session variable
		return c.Apply(mysql.AddParam(name, value))
	}
	return nil
}
