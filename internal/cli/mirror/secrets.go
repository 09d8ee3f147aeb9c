package mirror

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// secrets copies those of a KV mount, and with version 2 its settings.
func (m *mount) secrets(ctx context.Context) error {
	prefix, do := "", m.secret1
	if m.v2 {
		prefix, do = "metadata/", m.secret2
	}
	all, whole, err := m.walk(ctx, prefix, "", do)
	if err != nil || !whole {
		return err
	}
	for at, copied := range m.gone(m.path+prefix, all) {
		m.removeSecret(ctx, at, copied)
	}
	return nil
}

// removeSecret deletes a secret on the new server that the old one has no more, unless somebody has written it on the new one since.
func (m *mount) removeSecret(ctx context.Context, at string, copied state) {
	here, err := read(ctx, m.to, at)
	switch {
	case err != nil:
		m.remember(at, copied)
		m.lose(at, "the old server has deleted it, and the new one does not give it: "+short(err))
	case here == nil:
	case m.written(here, copied):
		m.remember(at, copied)
		m.lose(at, "the old server has deleted it; the new one keeps it, as it was written there since")
	default:
		m.remove(ctx, at)
	}
}

// written says whether somebody has written a secret on the new server since it was copied.
func (m *mount) written(here map[string]any, copied state) bool {
	if m.v2 {
		return number(here["current_version"]) > copied.version
	}
	return stateOf(here).sum != copied.sum
}

// walk calls do for all secrets below folder, which are listed below prefix, and returns their names; whole says that these are all.
func (m *mount) walk(ctx context.Context, prefix, folder string, do func(context.Context, string) error) (all []string, whole bool, err error) {
	names, whole, err := m.names(ctx, m.path+prefix+folder)
	if err != nil {
		return nil, false, err
	}
	for _, name := range names {
		if !strings.HasSuffix(name, "/") {
			all = append(all, folder+name)
		}
	}
	err = each(ctx, all, func(ctx context.Context, name string) error {
		m.records.Add(1)
		return do(ctx, name)
	})
	for _, name := range names {
		if err != nil {
			return nil, false, err
		}
		if !strings.HasSuffix(name, "/") {
			continue
		}
		below, rest, failed := m.walk(ctx, prefix, folder+name, do)
		all, whole, err = append(all, below...), whole && rest, failed
	}
	return all, whole, err
}

// secret1 copies a secret of version 1.
func (m *mount) secret1(ctx context.Context, name string) error {
	data, err := read(ctx, m.from, m.path+name)
	if broken(err) {
		return err
	}
	if err != nil {
		m.lose(m.path+name, "the old server does not give it: "+short(err))
		return nil
	}
	if data == nil {
		return nil
	}
	if copied := m.before(m.path + name); copied != (state{}) && copied != stateOf(data) {
		here, err := read(ctx, m.to, m.path+name)
		if err == nil && here != nil && m.written(here, copied) {
			m.lose(m.path+name, "the new server keeps its own, as somebody writes it there: delete it there to have it copied")
			return nil
		}
	}
	m.put(ctx, m.path+name, data)
	return nil
}

// secret2 copies what differs of a secret of version 2.
func (m *mount) secret2(ctx context.Context, name string) error {
	at := m.path + "metadata/" + name
	there, err := read(ctx, m.from, at)
	if err != nil || there == nil {
		if err != nil && !broken(err) {
			m.lose(at, "the old server does not give it: "+short(err))
		}
		return unless(err)
	}
	delete(there, "last_read") // a read is not a change
	now := stateOf(there)
	now.created, now.version = text(there["created_time"]), number(there["current_version"])
	changed, before := m.fresh(at, now)
	if !changed {
		return nil
	}
	here, err := read(ctx, m.to, at)
	if broken(err) {
		m.forget(at)
		return err
	}
	s := &versions{mount: m, name: name, there: there, here: here}
	copied := before.created != ""
	switch {
	case here == nil:
	case copied && m.written(here, before), !copied && number(here["current_version"]) > now.version:
		m.remember(at, before)
		m.lose(at, "the new server keeps its own, as somebody writes it there: delete it there to have it copied")
		return nil
	case copied && (before.created != now.created || s.restored()):
		if _, err := m.to.Logical().DeleteWithContext(ctx, at); err != nil {
			m.forget(at)
			return fmt.Errorf("copy %s again: %w", at, err)
		}
		s.here = nil
	}
	err = s.copy(ctx)
	if err != nil {
		m.forget(at)
	}
	if err != nil && !broken(err) {
		m.lose(at, "the new server does not take it: "+short(err))
		return nil
	}
	return err
}

// versions are those of one secret on both servers, by their metadata.
type versions struct {
	*mount
	name        string
	there, here map[string]any
}

// settings of a secret.
var settings = []string{"cas_required", "custom_metadata", "delete_version_after", "max_versions"}

// copy writes what the new server lacks.
func (s *versions) copy(ctx context.Context) error {
	want := map[string]any{}
	for _, name := range settings {
		if v := s.there[name]; v != nil {
			want[name] = v
		}
	}
	for _, name := range []string{"expires_at", "rotate_after"} { // omitted when unset, and cleared by ""
		if s.there[name] != nil || s.here[name] != nil {
			want[name] = text(s.there[name])
		}
	}
	if s.here == nil || !holds(s.here, want) {
		if _, err := s.to.Logical().WriteWithContext(ctx, s.path+"metadata/"+s.name, want); err != nil {
			return err
		}
		s.wrote()
	}
	have := number(s.here["current_version"])
	for n := have + 1; n <= number(s.there["current_version"]); n++ {
		if err := s.version(ctx, n); err != nil {
			return err
		}
	}
	return s.marks(ctx)
}

// version copies the data of version n. One without data that can be read becomes an empty one, so that the others keep their numbers.
func (s *versions) version(ctx context.Context, n int64) error {
	data := map[string]any{}
	v := object(object(s.there["versions"])[strconv.FormatInt(n, 10)])
	if v != nil && !flag(v["destroyed"]) && !deleted(v) {
		secret, err := s.from.Logical().ReadWithDataWithContext(ctx, s.path+"data/"+s.name, map[string][]string{"version": {strconv.FormatInt(n, 10)}})
		if broken(err) {
			return err
		}
		if err != nil || secret == nil || secret.Data["data"] == nil {
			s.lose(fmt.Sprintf("%sdata/%s?version=%d", s.path, s.name, n), "the old server does not give its data")
		} else {
			data = object(secret.Data["data"])
		}
	}
	_, err := s.to.Logical().WriteWithContext(ctx, s.path+"data/"+s.name, map[string]any{"data": data, "options": map[string]any{"cas": n - 1}})
	if err == nil {
		s.wrote()
	}
	return err
}

// marks deletes and destroys the versions here that are so there.
func (s *versions) marks(ctx context.Context) error {
	var gone, destroyed []string
	for n, v := range object(s.there["versions"]) {
		is := object(object(s.here["versions"])[n])
		switch v := object(v); {
		case flag(v["destroyed"]) && !flag(is["destroyed"]):
			destroyed = append(destroyed, n)
		case !flag(v["destroyed"]) && deleted(v):
			s.lose(fmt.Sprintf("%sdata/%s?version=%s", s.path, s.name, n), "the version is deleted, so its data cannot be read: undelete it there if you want it")
			if !deleted(is) {
				gone = append(gone, n)
			}
		}
	}
	for action, numbers := range map[string][]string{"delete": gone, "destroy": destroyed} {
		if len(numbers) == 0 {
			continue
		}
		slices.Sort(numbers)
		if _, err := s.to.Logical().WriteWithContext(ctx, s.path+action+"/"+s.name, map[string]any{"versions": numbers}); err != nil {
			return err
		}
		s.wrote()
	}
	return nil
}

// restored says whether a version that is deleted here is not there: somebody has restored it, and its data was never copied.
func (s *versions) restored() bool {
	for n, v := range object(s.here["versions"]) {
		if is := object(object(s.there["versions"])[n]); is != nil && deleted(object(v)) && !deleted(is) {
			return true
		}
	}
	return false
}

// deleted says whether a version is deleted already.
func deleted(v map[string]any) bool {
	at, err := time.Parse(time.RFC3339Nano, text(v["deletion_time"]))
	return err == nil && !at.After(time.Now())
}
