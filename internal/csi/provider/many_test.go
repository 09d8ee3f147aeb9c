package provider

import (
	"context"
	"runtime"
	"runtime/debug"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/csi/pod"
	"github.com/strongroom/strongroom/internal/csi/volume"
)

// BenchmarkVolumes fills the volumes of 500 pods concurrently, as when a node starts. It reports the time until the last volume
// is ready, and the memory per volume. If the volumes watch the server's events, it also reports how long a changed secret takes
// to reach every volume.
func BenchmarkVolumes(b *testing.B) {
	w := newTestEnv(b)
	for name, follow := range map[string]bool{"provider": false, "driver": true} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				fillMany(b, w, follow)
			}
		})
	}
}

func fillMany(b *testing.B, w *testEnv, follow bool) {
	const pods = 500
	spec := w.provider.Defaults
	spec.Role, spec.Objects = "app", []volume.Object{{Path: "secret/app"}}
	if err := new(volume.Pool).Join(&spec, "work"); err != nil {
		b.Fatal(err)
	}
	tokens := new(pod.TokenStore)
	if err := tokens.Put(w.token); err != nil {
		b.Fatal(err)
	}
	token := func(context.Context) (string, error) { token, _ := tokens.Get("vault"); return token, nil }
	before, began := memoryInUse(), time.Now()
	volumes := make([]*volume.Volume, pods)
	var all sync.WaitGroup
	for i := range pods {
		all.Go(func() {
			v, err := volume.Open(spec, token, volume.Options{WatchEvents: follow, Interval: time.Hour}, hclog.NewNullLogger())
			if err == nil {
				_, err = v.Files(b.Context())
			}
			if err != nil {
				b.Error(err)
			}
			volumes[i] = v
		})
	}
	all.Wait()
	b.ReportMetric(time.Since(began).Seconds(), "s-until-ready")
	if b.Failed() {
		return
	}
	if follow {
		began = time.Now()
		password := began.String()
		w.write(b, "secret/data/app", map[string]any{"data": map[string]any{"password": password}})
		for _, v := range volumes {
			for files, err := v.Current(); err != nil || string(files[0].Content) != password; files, err = v.Current() {
				<-v.Changed()
			}
		}
		b.ReportMetric(time.Since(began).Seconds(), "s-until-changed")
	}
	b.ReportMetric(float64(memoryInUse()-before)/pods/1024, "KiB/volume")
	for _, v := range volumes {
		all.Go(func() { _ = v.Close(true) })
	}
	all.Wait()
}

// memoryInUse returns the memory that this process has obtained from the OS and not released.
func memoryInUse() uint64 {
	debug.FreeOSMemory()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.Sys - m.HeapReleased
}
