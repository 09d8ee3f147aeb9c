package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/build/program"
	"github.com/strongroom/strongroom/build/tgz"
)

const pkcs11Plugin = "strongroom-kms-pkcs11"

// buildPKCS11Archives builds the Linux archives of the pkcs11 seal plugin, and returns the binaries. The plugin needs glibc, so the
// server's packages omit it. An architecture without a C compiler is skipped with a message.
func (o options) buildPKCS11Archives(ctx context.Context, src program.Source, work string, progress io.Writer) ([]program.Program, error) {
	var plugins []program.Program
	for _, arch := range o.architectures {
		fmt.Fprintf(progress, "compiling %s for linux/%s\n", pkcs11Plugin, arch)
		p, err := src.CompileWithCgo(ctx, arch, filepath.Join(work, "pkcs11-"+arch), pkcs11Plugin)
		if errors.Is(err, program.ErrNoCompiler) {
			fmt.Fprintf(progress, "skipped %s: %v\n", pkcs11Plugin, err)
			continue
		}
		if err != nil {
			return nil, err
		}

		if err := o.writePKCS11Archive(ctx, src, p, arch); err != nil {
			return nil, err
		}
		plugins = append(plugins, p)
	}
	return plugins, nil
}

func (o options) writePKCS11Archive(ctx context.Context, src program.Source, p program.Program, arch string) error {
	binary, binaryErr := os.ReadFile(p.Path)
	licence, licenceErr := os.ReadFile(filepath.Join(src.Root, "LICENSE"))
	notices, noticesErr := src.Licences(ctx, p)
	if err := errors.Join(binaryErr, licenceErr, noticesErr); err != nil {
		return err
	}

	name := fmt.Sprintf("%s-%s-linux-%s", pkcs11Plugin, o.version, arch)
	files := []tgz.File{
		{Name: name + "/" + pkcs11Plugin, Mode: 0o755, Content: binary},
		{Name: name + "/LICENSE", Mode: 0o644, Content: licence},
		{Name: name + "/THIRD-PARTY", Mode: 0o644, Content: notices},
	}
	return writeTar(filepath.Join(o.out, name+".tar.gz"), files, src.Created)
}
