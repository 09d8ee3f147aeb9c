package kv

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cli"
)

// kvLocation is a secret or folder in a KV engine.
type kvLocation struct {
	mount    string // ends with a slash
	accessor string // identifies the mount, however its namespace is spelled
	key      string
	v2       bool
}

func (l kvLocation) name() string { return l.mount + l.key }

// String returns the name in a form that is safe for a terminal.
func (l kvLocation) String() string { return cli.VisibleName(l.name()) }

func (l kvLocation) apiPath(section string) string {
	if !l.v2 {
		return l.name()
	}
	return l.mount + section + "/" + l.key
}

// child returns the location of a relative name. The empty name is l itself.
func (l kvLocation) child(name string) kvLocation {
	if l.key != "" && name != "" {
		l.key += "/"
	}
	l.key += name
	return l
}

func (l kvLocation) equals(other kvLocation) bool {
	return l.accessor == other.accessor && l.key == other.key
}

func (l kvLocation) contains(other kvLocation) bool {
	isBelow := l.key == "" || strings.HasPrefix(other.key, l.key+"/")
	return l.accessor == other.accessor && isBelow
}

// locate resolves an argument. It refuses other engines than KV, where a read could issue credentials.
func (k *kvClient) locate(ctx context.Context, mount, arg string) (kvLocation, error) {
	if slices.Contains(strings.Split(arg, "/"), "..") {
		return kvLocation{}, cli.Usagef(`The path %s contains "..": write it in full`, cli.VisibleName(arg))
	}
	full := strings.TrimPrefix(path.Join("/", cli.CleanPath(mount), arg), "/")
	if full == "" {
		return kvLocation{}, cli.Usagef("The path is empty: name a secret or folder, such as secret/app")
	}

	engine, err := k.get(ctx, "sys/internal/ui/mounts/"+full, nil)
	if err != nil {
		return kvLocation{}, cli.APIError("Error finding the engine of "+cli.VisibleName(full), err)
	}
	if engine["type"] != "kv" && engine["type"] != "generic" {
		return kvLocation{}, cli.Usagef(`%s is not in a KV engine. To see the engines, run "vault secrets list"`, cli.VisibleName(full))
	}

	options, _ := engine["options"].(map[string]any)
	location := kvLocation{v2: options["version"] == "2"}
	location.mount, _ = engine["path"].(string)
	location.accessor, _ = engine["accessor"].(string)
	key, isInMount := strings.CutPrefix(full+"/", location.mount)
	if !isInMount {
		return kvLocation{}, cli.Usagef("%s does not start with its mount, %s: pass the namespace with -namespace", cli.VisibleName(full), location)
	}
	location.key = strings.TrimSuffix(key, "/")
	return location, nil
}
