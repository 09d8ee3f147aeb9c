package s3test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/strongroom/strongroom/test/helpers/child"
	"github.com/strongroom/strongroom/test/helpers/conda"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// Binary returns the path of weed, garage, minio or rclone, and installs it on first use. Without micromamba it skips the test.
func Binary(t testing.TB, name string) string {
	t.Helper()
	packages := map[string]string{"weed": "seaweedfs=4.18", "garage": "garage=2.2", "minio": "minio-server=2025.01.20", "rclone": "rclone=1.73"}
	return filepath.Join(conda.Require(t, packages[name]), name)
}

// SeaweedFS starts SeaweedFS on loopback, until the test ends. It takes 15 seconds.
// Its key may only read, write and list the bucket's objects.
func SeaweedFS(t testing.TB) Access {
	t.Helper()
	return SeaweedFSAt(t, "127.0.0.1")
}

// SeaweedFSAt is like SeaweedFS, but its S3 API listens on a free port of ip, such as the bridge of a test's pods.
// Its other services stay on loopback.
func SeaweedFSAt(t testing.TB, ip string) Access {
	t.Helper()
	p := newProcess(t, "weed")
	var ports []string
	for range 8 {
		ports = append(ports, strconv.Itoa(freeport.Port(t)))
	}
	identities := p.write("s3.json", fmt.Sprintf(`{"identities":[
{"name":"admin","credentials":[{"accessKey":"admin","secretKey":%[2]q}],"actions":["Admin"]},
{"name":"test","credentials":[{"accessKey":%[1]q,"secretKey":%[2]q}],"actions":["Read:%[3]s","Write:%[3]s","List:%[3]s"]}]}`,
		accessKeyID, secretAccessKey, bucketName))
	args := []string{
		"-logtostderr", "server", "-dir=" + p.dir, "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
		"-master.volumeSizeLimitMB=1024", "-volume.max=32", "-volume.minFreeSpace=0", "-master.raftHashicorp", "-master.electionTimeout=300ms", "-master.heartbeatInterval=100ms",
		"-filer.localSocket=filer.sock", "-s3", "-s3.localSocket=s3.sock", "-s3.ip.bind=" + ip, "-s3.config=" + identities, "-s3.port.iceberg=0",
	}
	for i, service := range []string{"s3", "master", "volume", "filer"} {
		args = append(args, fmt.Sprintf("-%s.port=%s", service, ports[2*i]), fmt.Sprintf("-%s.port.grpc=%s", service, ports[2*i+1]))
	}
	p.env = append(p.env, "WEED_MASTER_VOLUME_GROWTH_COPY_1=1") // one volume instead of seven
	p.start(args...)
	t.Cleanup(func() {
		for _, port := range ports { // it has no flag for these
			sockets, _ := filepath.Glob("/tmp/seaweedfs-*-" + port + ".sock")
			for _, socket := range sockets {
				os.Remove(socket)
			}
		}
	})
	return p.awaitBucket(net.JoinHostPort(ip, ports[0]), "us-east-1", "admin")
}

// MinIO starts MinIO on loopback, until the test ends.
func MinIO(t testing.TB) Access {
	t.Helper()
	p := newProcess(t, "minio")
	address := freeport.Addr(t)
	p.env = append(p.env, "MINIO_ROOT_USER="+accessKeyID, "MINIO_ROOT_PASSWORD="+secretAccessKey, "MINIO_SITE_REGION=eu-west-1",
		"MINIO_UPDATE=off", "MINIO_CALLHOME_ENABLE=off", "MINIO_BROWSER=off", "MINIO_CI_CD=on")
	p.start("server", "--quiet", "--address", address, filepath.Join(p.dir, "data"))
	return p.awaitBucket(address, "eu-west-1", accessKeyID)
}

// Garage starts Garage on loopback, until the test ends. Its key may only read and write the bucket's objects.
func Garage(t testing.TB) Access {
	t.Helper()
	p := newProcess(t, "garage")
	rpcAddress, address := freeport.Addr(t), freeport.Addr(t)
	p.env = append(p.env, "GARAGE_CONFIG_FILE="+p.write("garage.toml", fmt.Sprintf(`metadata_dir = "meta"
data_dir = "data"
db_engine = "sqlite"
replication_factor = 1
rpc_bind_addr = "%[1]s"
rpc_public_addr = "%[1]s"
rpc_secret = "%[3]s"
[s3_api]
s3_region = "garage"
api_bind_addr = "%[2]s"
`, rpcAddress, address, strings.Repeat("ab", 32))))
	p.start("server")
	run := func(args ...string) (output string) {
		p.await(func(ctx context.Context) error {
			out, err := p.command(ctx, args...).Output()
			output = string(out)
			if exit, ok := errors.AsType[*exec.ExitError](err); ok {
				return fmt.Errorf("garage %s: %s", args[0], exit.Stderr)
			}
			return err
		})
		return output
	}
	node, _, _ := strings.Cut(run("node", "id", "--quiet"), "@")
	run("layout", "assign", "--zone=test", "--capacity=1G", node)
	run("layout", "apply", "--version=1")
	run("bucket", "create", bucketName)
	run("key", "import", "--yes", accessKeyID, secretAccessKey)
	run("bucket", "allow", "--read", "--write", "--key", accessKeyID, bucketName)
	return p.awaitBucket(address, "garage", accessKeyID)
}

// process is a server with a directory of its own, which is also its home.
type process struct {
	t           testing.TB
	binary, dir string
	env         []string
	exited      <-chan struct{}
}

func newProcess(t testing.TB, name string) *process {
	t.Helper()
	p := &process{t: t, binary: Binary(t, name), dir: t.TempDir()}
	p.env = []string{"HOME=" + p.dir, "TMPDIR=" + p.dir, "AWS_EC2_METADATA_DISABLED=true"}
	return p
}

func (p *process) write(name, content string) string {
	path := filepath.Join(p.dir, name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		p.t.Fatal(err)
	}
	return path
}

func (p *process) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, p.binary, args...)
	cmd.Dir, cmd.Env = p.dir, p.env
	return cmd
}

func (p *process) start(args ...string) {
	log, err := os.Create(filepath.Join(p.dir, "log"))
	if err != nil {
		p.t.Fatal(err)
	}
	defer log.Close()
	ctx, kill := context.WithCancel(context.Background())
	cmd := p.command(ctx, args...)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	p.exited, err = child.Start(cmd)
	p.t.Cleanup(func() {
		kill()
		<-p.exited
	})
	if err != nil {
		p.t.Fatal(err)
	}
}

// await repeats step until it succeeds. It fails the test if the server exits, or after three minutes.
func (p *process) await(step func(context.Context) error) {
	ctx, cancel := context.WithTimeout(p.t.Context(), 3*time.Minute)
	defer cancel()
	err := poll.Wait(ctx, func(ctx context.Context) error {
		err := step(ctx)
		select {
		case <-p.exited:
			cancel()
		default:
		}
		return err
	})
	if err != nil {
		log, _ := os.ReadFile(filepath.Join(p.dir, "log"))
		p.t.Fatalf("%s did not start: %v\n%s", filepath.Base(p.binary), err, log[max(0, len(log)-4000):])
	}
}

// awaitBucket creates the bucket if it is missing, and waits until it stores objects.
func (p *process) awaitBucket(address, region, adminKeyID string) Access {
	client, err := minio.New(address, &minio.Options{Creds: credentials.NewStaticV4(adminKeyID, secretAccessKey, ""), Region: region, MaxRetries: 1})
	if err != nil {
		p.t.Fatal(err)
	}
	p.await(func(ctx context.Context) error {
		exists, err := client.BucketExists(ctx, bucketName)
		if err == nil && !exists {
			err = client.MakeBucket(ctx, bucketName, minio.MakeBucketOptions{Region: region})
		}
		// SeaweedFS accepts one write, and then holds the next until its master has run for 15 seconds.
		for i := 0; i < 2 && err == nil; i++ {
			_, err = client.PutObject(ctx, bucketName, "ready", strings.NewReader("ready"), 5, minio.PutObjectOptions{DisableContentSha256: true})
		}
		if err == nil {
			err = client.RemoveObject(ctx, bucketName, "ready", minio.RemoveObjectOptions{})
		}
		return err
	})
	return Access{Endpoint: "http://" + address, Region: region, Bucket: bucketName, AccessKeyID: accessKeyID, SecretAccessKey: secretAccessKey}
}
