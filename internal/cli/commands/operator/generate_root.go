package operator

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"flag"
	"math/big"
	"net/http"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/keyshare"
)

// generateRoot is the flags of `operator generate-root`.
type generateRoot struct {
	start, status, cancel, makeOTP, allKeys bool
	otp, pgpKey, nonce, encoded             string
}

func generateRootCommand() *cli.Command {
	return &cli.Command{
		Name: "generate-root", Synopsis: "Create a root token from unseal keys",
		Usage: "[options] [KEY]", Max: 1, Output: cli.Formatted,
		Help: `
Creates a root token. One person runs the command with -init, and saves the one-time password from the output. Key
holders then enter their unseal or recovery keys until the threshold is reached. The person who enters the last key
sees the token, encoded with the one-time password. By default, each person needs a token with sudo on
sys/generate-root/*.

    $ {cmd} -init
    $ {cmd} -nonce=NONCE
    Unseal Key (will be hidden):
    $ {cmd} -decode=ENCODED_TOKEN -otp=OTP

If you hold enough keys yourself, send them in one request, which no other client can disturb:

    $ {cmd} -all-keys`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var g generateRoot
			f.BoolVar(&g.start, "init", false, "Start a root token generation.")
			f.BoolVar(&g.allKeys, "all-keys", false, "Prompt for all required keys, or read them from stdin, and print the root token.")
			f.BoolVar(&g.status, "status", false, "Change nothing, and print how many keys have been entered.")
			f.BoolVar(&g.cancel, "cancel", false, "Cancel the root token generation and discard the keys entered so far.")
			f.BoolVar(&g.makeOTP, "generate-otp", false, "Generate and print a one-time password for -init.")
			f.StringVar(&g.encoded, "decode", "", "Encoded root `token` to decode with the password in -otp. \"-\" reads the token from stdin.")
			f.StringVar(&g.otp, "otp", "", "One-time `password` for -init or -decode.")
			f.StringVar(&g.pgpKey, "pgp-key", "", "`File` with a PGP public key that encrypts the root token. Use this flag instead of -otp.")
			f.StringVar(&g.nonce, "nonce", "", "Nonce that -init printed. The default is the one that -init saved, or the server's.")
			cli.RefuseBool(f, "dr-token", "DR replication is not supported. Leave out the flag to generate a root token")
			cli.RefuseBool(f, "recovery-token", "the server has no recovery mode. Leave the flag out to generate a root token")
			return cli.Request(g.run).Action()
		},
	}
}

func (g *generateRoot) run(ctx context.Context, c *cli.Call, client *api.Client) error {
	sys := client.Sys()
	switch {
	case g.allKeys:
		return g.provideAll(ctx, c, client)
	case g.makeOTP:
		return g.printOTP(ctx, c, client)
	case g.encoded != "":
		return g.decode(ctx, c)
	case g.cancel:
		if err := sys.GenerateRootCancelWithContext(ctx); err != nil {
			return cli.APIError("Error canceling the attempt", err)
		}
		removeRootNonce(c)
		c.Println("Success! No root token is being generated now.")
		return nil
	case g.status:
		st, err := sys.GenerateRootStatusWithContext(ctx)
		if err != nil {
			return cli.APIError("Error reading the progress", err)
		}
		return printRoot(c, st)
	case g.start:
		return g.begin(ctx, c, client)
	}
	return g.provide(ctx, c, client)
}

// printOTP makes a password as long as the server's tokens are.
func (g *generateRoot) printOTP(ctx context.Context, c *cli.Call, client *api.Client) error {
	st, err := client.Sys().GenerateRootStatusWithContext(ctx)
	if err != nil {
		return cli.APIError("Error reading the progress", err)
	}
	const alphabet = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	otp := make([]byte, st.OTPLength)
	for i := range otp {
		n, err := rand.Int(rand.Reader, big.NewInt(int64(len(alphabet))))
		if err != nil {
			return cli.Usagef("Error generating a one-time password: %w", err)
		}
		otp[i] = alphabet[n.Int64()]
	}
	return c.Print(map[string]any{"otp": string(otp), "otp_length": st.OTPLength}, func() string { return string(otp) })
}

func (g *generateRoot) decode(ctx context.Context, c *cli.Call) error {
	if g.otp == "" {
		return cli.Usagef("-decode needs -otp: pass the one-time password that -init printed")
	}
	encoded := g.encoded
	if encoded == "-" {
		var err error
		if encoded, err = c.PipedSecret(ctx, "Encoded token"); err != nil {
			return err
		}
	}
	return printDecodedRoot(c.Print, encoded, g.otp)
}

func printDecodedRoot(show func(any, func() string) error, encoded, otp string) error {
	raw, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(encoded, "="))
	if err != nil {
		return cli.Usagef("The encoded token is not base64 (%w): copy the whole value of \"Encoded Token\"", err)
	}
	if len(raw) != len(otp) {
		return cli.Usagef("Error decoding the token: it has %d characters and the OTP has %d, but their lengths must match", len(raw), len(otp))
	}
	for i := range raw {
		raw[i] ^= otp[i]
	}
	return show(map[string]string{"token": string(raw)}, func() string { return string(raw) })
}

func (g *generateRoot) begin(ctx context.Context, c *cli.Call, client *api.Client) error {
	key := ""
	if g.pgpKey != "" {
		var err error
		if key, err = keyshare.PGPKey(g.pgpKey); err != nil {
			return err
		}
	}
	st, err := client.Sys().GenerateRootInitWithContext(ctx, g.otp, key)
	if err != nil {
		return cli.APIError("Error starting the attempt", err)
	}

	saveRootNonce(c, st.Nonce)
	return printRoot(c, st)
}

func (g *generateRoot) provide(ctx context.Context, c *cli.Call, client *api.Client) error {
	cli.AlsoNeeds(c, "sys/generate-root/attempt", "read", "sudo")
	st, err := client.Sys().GenerateRootStatusWithContext(ctx)
	if err != nil && !cli.IsInterceptedRequest(err) {
		return cli.APIError("Error reading the progress", err)
	}
	nonce := g.nonce
	if nonce == "" && err == nil {
		if !st.Started {
			return cli.Usagef("No root token generation is in progress: start one with -init. If one was started earlier, a failover or a restart may have canceled it.")
		}
		nonce, err = chooseRootNonce(st.Nonce, savedRootNonce(c))
		if err != nil {
			return err
		}
		if c.IsTable() {
			c.Note("Operation nonce: " + nonce)
		}
	}

	if strings.HasSuffix(nonce, publicNonceSuffix) {
		if err := warnBeforeKey(ctx, c, "Anyone could have started this attempt, and would get the root token."); err != nil {
			return err
		}
	}

	share, err := c.SecretArg(ctx, 0, "Unseal Key")
	if err != nil {
		return err
	}

	ctx, release := c.Shield(ctx)
	defer release()

	expectsToken := st != nil && st.Nonce != "" && st.Progress == st.Required-1
	if st, err = client.Sys().GenerateRootUpdateWithContext(ctx, share, nonce); err != nil {
		return cli.APIError("Error submitting the key", err)
	}

	if st.Complete {
		removeRootNonce(c)
	} else if expectsToken {
		c.Note("One of the keys is wrong, so the server discarded those entered without the starter's -nonce. If yours is wrong, start again with -init.")
	}
	return printRoot(c, st)
}

// provideAll generates the token in one request.
func (g *generateRoot) provideAll(ctx context.Context, c *cli.Call, client *api.Client) error {
	if *g != (generateRoot{allKeys: true}) {
		return cli.Usagef("-all-keys performs every step, so leave out the other flags of generate-root")
	}

	cli.AlsoNeeds(c, "sys/generate-root/attempt", "create", "update", "sudo")
	st, err := client.Sys().GenerateRootStatusWithContext(ctx)
	if err != nil {
		return cli.APIError("Error reading the threshold", err)
	}

	shares, err := readShares(ctx, c, st.Required)
	if err != nil {
		return err
	}

	ctx, release := c.Shield(ctx)
	defer release()

	keys, err := submitQuorums(ctx, client, shares, st)
	if err != nil {
		return cli.APIError("Error submitting the keys", err)
	}

	otp, nonce := st.OTP, st.Nonce
	for _, key := range keys { // Vault ignores the keys, and has only started an attempt
		if st.Complete {
			break
		}
		if st, err = client.Sys().GenerateRootUpdateWithContext(ctx, key, nonce); err != nil {
			c.Note("The attempt is still in progress. Enter the keys one by one with -nonce=" + nonce + ", and decode the token with -otp=" + otp)
			return cli.APIError("Error submitting the keys", err)
		}
	}
	return printDecodedRoot(c.PrintOnce, st.EncodedToken, otp)
}

// submitQuorums tries the candidates among shares until the server accepts one, and returns that. It updates st.
func submitQuorums(ctx context.Context, client *api.Client, shares []string, st *api.GenerateRootStatusResponse) ([]string, error) {
	quorums := keyshare.CandidateQuorums(shares, st.Required)
	if quorums == nil {
		quorums = [][]string{shares} // the server says what is wrong with them
	}

	var firstErr error
	for _, quorum := range quorums {
		err := cli.RequestJSON(ctx, client, http.MethodPut, "sys/generate-root/attempt", map[string]any{"keys": quorum}, st)
		if !cli.IsStatus(err, http.StatusBadRequest) {
			return quorum, err
		}
		firstErr = cmp.Or(firstErr, err)
	}
	return nil, firstErr
}

// readShares reads at least required shares, from a kit or separated by white space. A terminal prompts until there are enough.
func readShares(ctx context.Context, c *cli.Call, required int) (shares []string, err error) {
	text, err := c.SecretArg(ctx, 0, "Unseal Key")
	if err != nil {
		return nil, err
	}

	var earlier []string
	shares = strings.Fields(text)
	if keyshare.IsKit(text) {
		shares, err = keyshare.KitShares(text, "that you gave")
		if err != nil {
			return nil, err
		}
		keys, _ := keyshare.ParseKitKeys(text)
		earlier = keys.EarlierShares // a rerun of "operator setup" may have appended the cluster's first shares
	}

	for len(shares) < required {
		text, err := c.SecretInput(ctx, "Unseal Key")
		if err != nil {
			return nil, cli.Usagef("Got %d of the %d required keys. %w", len(shares), required, err)
		}
		shares = append(shares, strings.Fields(text)...)
	}
	return append(earlier, shares...), nil
}

func printRoot(c *cli.Call, st *api.GenerateRootStatusResponse) error {
	show := c.Print
	if st.Complete {
		show = c.PrintOnce
	}

	return show(st, func() string {
		rows := []string{cli.Row("Nonce", st.Nonce), cli.Row("Started", st.Started), cli.Row("Progress", progress(st.Progress, st.Required)), cli.Row("Complete", st.Complete)}
		if st.PGPFingerprint != "" {
			rows = append(rows, cli.Row("PGP Fingerprint", st.PGPFingerprint))
		}
		switch {
		case st.EncodedToken != "":
			rows = append(rows, cli.Row("Encoded Token", st.EncodedToken))
		case st.EncodedRootToken != "":
			rows = append(rows, cli.Row("Encoded Root Token", st.EncodedRootToken))
		}
		if st.OTP != "" {
			rows = append(rows, cli.Row("OTP", st.OTP))
		}
		if st.OTPLength != 0 {
			rows = append(rows, cli.Row("OTP Length", st.OTPLength))
		}
		return cli.Columns(rows)
	})
}
