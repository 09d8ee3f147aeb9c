package commands

import (
	"testing"

	"github.com/strongroom/strongroom/internal/base/reconnect/reconnecttest"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

// Every command, also vault run with its renewals, gets its client from BareClient.
func TestCommandsLeaveASealedPod(t *testing.T) {
	t.Parallel()
	reconnecttest.Run(t, 1, reconnecttest.Respond(`{"data":{"a":"1"}}`), func(t *testing.T, service *reconnecttest.Service) {
		t.Parallel()
		term := clitest.NewTerminal(t, nil)
		term.Env["VAULT_ADDR"], term.Env["VAULT_CACERT"] = service.URL, service.CAFile
		if got := term.Run("read", "-field=a", "secret/app"); got.Code != 0 {
			t.Errorf("%+v", got)
		}
	})
}
