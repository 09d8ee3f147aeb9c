package storageimport

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/shell"
	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/storage"
)

// oldDevice is an entry of the old server's audit tables.
type oldDevice struct {
	Path, Type, Description, UUID string
	Options                       map[string]string
	Local                         bool
}

// importAuditDevices imports the audit devices if [Options.InPlace] is set. Otherwise the devices' files and sockets are on other
// machines, so it only reports the command that enables each device.
func (r *importRun) importAuditDevices(ctx context.Context, ns *oldNamespace, w *batchWriter) error {
	for _, table := range []string{"audit", "local-audit"} {
		devices, err := readTableEntries[oldDevice](r.source, ns.prefix+"core/"+table)
		if err != nil {
			return err
		}

		for _, d := range devices {
			apiPath := ns.path + "sys/audit/" + strings.TrimSuffix(d.Path, "/")
			if !r.options.InPlace {
				r.report.Note(apiPath, "enable the audit device on this cluster: "+d.enableCommand())
				continue
			}
			if err := r.importAuditDevice(ctx, ns, w, d, apiPath); err != nil {
				return err
			}
		}
	}
	return r.snapshot.Skip(ns.prefix + "audit/")
}

func (r *importRun) importAuditDevice(ctx context.Context, ns *oldNamespace, w *batchWriter, d *oldDevice, apiPath string) error {
	if r.Audit.Declares(d.Path) {
		r.report.Note(apiPath, "this server's configuration file defines an audit device at this path. "+
			"That device replaces the old server's device, and produces different hashes")
		return nil
	}

	salt, err := r.snapshot.Get(ns.prefix + "audit/" + d.UUID + "/salt") // the salt is absent until the device writes its first record
	if err != nil {
		return err
	}

	spec := audit.Spec{
		Path:        d.Path,
		Type:        d.Type,
		Description: d.Description,
		Options:     d.Options,
		Local:       d.Local,
		ID:          "imported/" + d.UUID,
		Salt:        slices.Clone(salt),
	}
	err = w.runInBatch(ctx, func(tx *storage.Tx) error { return r.Audit.AdoptDevice(ctx, tx, spec) })
	if rejection, ok := errors.AsType[*audit.Invalid](err); ok {
		problem := strings.ReplaceAll(rejection.Text, "\n", "; ")
		r.report.Alert(apiPath, fmt.Sprintf("not imported: %s. This audit device will record nothing on this cluster. "+
			"Fix the problem, then enable the device with this command: %s", problem, d.enableCommand()))
		return nil
	}

	r.report.Counts["audit devices"]++
	return err
}

// enableCommand returns the command line that enables d. It omits the options that can contain credentials.
func (d *oldDevice) enableCommand() string {
	words := []string{"vault", "audit", "enable", "-path=" + shell.Quote(strings.TrimSuffix(d.Path, "/"))}
	if d.Description != "" {
		words = append(words, "-description="+shell.Quote(d.Description))
	}
	if d.Local {
		words = append(words, "-local")
	}

	words = append(words, shell.Quote(d.Type))
	options := audit.Spec{Options: d.Options}.Redacted().Options
	for _, name := range slices.Sorted(maps.Keys(options)) {
		words = append(words, shell.Quote(name)+"="+shell.Quote(options[name]))
	}
	return strings.Join(words, " ")
}

func (r *importRun) importAuditedHeaders(ctx context.Context, ns *oldNamespace, w *batchWriter) error {
	var headers map[string]audit.Header
	if _, err := r.readJSON(ns.prefix+"sys/audited-headers-config/audited-headers", &headers); err != nil {
		return err
	}

	for _, name := range slices.Sorted(maps.Keys(headers)) {
		apiPath := "sys/config/auditing/request-headers/" + name
		if ns.isMovedRoot {
			alwaysRecorded := slices.Contains([]string{"correlation-id", "user-agent", "x-correlation-id"}, name)
			if !alwaysRecorded {
				r.report.AddLoss(apiPath, reasonClusterWide)
			}
			continue
		}

		err := w.runInBatch(ctx, func(tx *storage.Tx) error {
			hashed, err := r.Audit.AdoptHeader(ctx, tx, name, headers[name])
			if err != nil {
				return err
			}
			if hashed != headers[name].HMAC {
				r.report.Note(apiPath, "this cluster's audit records will show a hash of this header, not its value")
			}
			return nil
		})
		if rejection, ok := errors.AsType[*audit.Invalid](err); ok {
			r.report.AddLoss(apiPath, "not imported: "+rejection.Text)
		} else if err != nil {
			return err
		}
	}
	return nil
}
