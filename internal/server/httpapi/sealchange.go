package httpapi

import (
	"net/http"

	"github.com/strongroom/strongroom/internal/engine"
)

// sealPaths returns the paths that show and change the cluster's seals. A listener that allows a rekey without a
// token also allows a seal change. The status always needs a token, because it includes the seals' error messages.
func (c ceremonies) sealPaths(public Public) []openPath {
	return []openPath{
		{"sys/seals/status", c.sealsStatus, false},
		{"sys/seals/apply", c.sealsApply, public.Rekey},
		{"sys/seals/update", c.sealsUpdate, public.Rekey},
	}
}

func (c ceremonies) sealsStatus(x *exchange) error {
	if x.r.Method != http.MethodGet {
		return engine.ErrUnsupported
	}
	st, err := c.Seals.Report(x.ctx)
	return answer(x, st, err)
}

func (c ceremonies) sealsApply(x *exchange) error {
	switch {
	case x.r.Method == http.MethodGet:
		st, err := c.Seals.Status(x.ctx)
		return answer(x, st, err)
	case x.r.Method == http.MethodDelete:
		req, err := decodeRequest[shareRequest](x)
		if err != nil {
			return err
		}
		err = c.Seals.Cancel(req.Nonce)
		return done(x, err)
	case isWrite(x.r.Method):
		st, err := c.Seals.Init(x.ctx)
		return answer(x, st, err)
	}
	return engine.ErrUnsupported
}

func (c ceremonies) sealsUpdate(x *exchange) error {
	if !isWrite(x.r.Method) {
		return engine.ErrUnsupported
	}

	share, nonce, err := x.share()
	if err != nil {
		return err
	}

	st, err := c.Seals.Update(x.ctx, nonce, share)
	return answer(x, st, err)
}
