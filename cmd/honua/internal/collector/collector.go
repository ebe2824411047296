// Package collector fills a support bundle for the CLI. It asks each node for its files over the API, and reads those of
// a node on this machine from the disk, because a bundle is also needed if no node runs.
package collector

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/internal/buildinfo"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/support"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// bundledLog is how many bytes of the caller's log are taken, and collectTimeout is how long one node may take.
const (
	bundledLog     = 4 << 20
	collectTimeout = 30 * time.Second
)

// Config says which nodes and files a support bundle is collected from.
type Config struct {
	// Addresses are asked first. The cluster names the other nodes.
	Addresses []string
	// Connect makes a connection to one node.
	Connect func(addresses []string) (*client.Client, error)
	// Token is sent with calls. It is removed from every file.
	Token string
	// Cluster asks any node for the servers of the cluster, and returns the parts of
	// the bundle that are about the whole cluster. It fails if no node answers.
	Cluster func(context.Context) ([]Server, []Part, error)
	// File is the appsettings.json of a node on this machine, whose files are
	// collected too. "" means none.
	File string
	// Log is a file with the log of that node, "-" for Input, or "" for none.
	Log   string
	Input io.Reader
	// Duration is how long nodes are asked again and again, with a pause of Interval.
	Duration, Interval time.Duration
	// CPUProfile is how long all nodes profile their CPU. 0 means that they do not.
	CPUProfile time.Duration
}

// Server is a node that the cluster names.
type Server struct{ ID, Address string }

// Part is one JSON file about the cluster.
type Part struct {
	// Name is the name of the file below cluster/, without its extension.
	Name string
	Read func(context.Context) (any, error)
}

// collector fills a support bundle. If something cannot be collected, it lists that as a problem and continues, because
// a bundle is needed most when little works.
type collector struct {
	config   Config
	archive  *support.Archive
	scrubber *support.Scrubber
	// asked has a client for each node that answered, by the node's id.
	asked map[string]*client.Client
}

// Collect fills an archive. It returns an error only if it cannot write, or if there is nothing to write.
func Collect(ctx context.Context, archive *support.Archive, config Config) error {
	c := &collector{config: config, archive: archive, scrubber: support.NewScrubber(config.Token), asked: map[string]*client.Client{}}
	defer c.close()
	if err := c.archive.Add(support.JSON("client/version.json", buildinfo.Get())); err != nil {
		return err
	}
	servers, parts, reached := c.config.Cluster(ctx)
	if reached == nil {
		if err := c.cluster(ctx, parts); err != nil {
			return err
		}
	}
	if err := c.nodes(ctx, servers); err != nil {
		return err
	}
	if c.config.File == "" && len(c.asked) == 0 && reached != nil {
		return reached // there is nothing to put into a bundle
	}
	if err := c.local(ctx); err != nil {
		return err
	}
	if err := c.cpuProfiles(ctx); err != nil {
		return err
	}
	return c.samples(ctx)
}

func (c *collector) close() {
	for _, node := range c.asked {
		node.Close()
	}
}

// cluster adds the files about the whole cluster, which any node can answer.
func (c *collector) cluster(ctx context.Context, parts []Part) error {
	for _, part := range parts {
		name := "cluster/" + part.Name + ".json"
		value, err := part.Read(ctx)
		file := support.File{Name: name, Err: err}
		if err == nil {
			file = support.JSON(name, value)
		}
		if err := c.add(file); err != nil {
			return err
		}
	}
	return nil
}

// nodes collects from every node: first from the given addresses, then from the
// other nodes that the cluster names.
func (c *collector) nodes(ctx context.Context, servers []Server) error {
	for _, address := range c.config.Addresses {
		if err := c.node(ctx, "nodes/at "+address, address); err != nil {
			return err
		}
	}
	for _, server := range servers {
		if c.asked[server.ID] != nil || slices.Contains(c.config.Addresses, server.Address) {
			continue
		}
		if err := c.node(ctx, "nodes/"+server.ID, server.Address); err != nil {
			return err
		}
	}
	return nil
}

// node collects from one node. It returns an error only if it cannot write.
func (c *collector) node(ctx context.Context, name, address string) error {
	at, err := c.config.Connect([]string{address})
	if err != nil {
		return c.add(support.File{Name: name, Err: err})
	}
	id, files, err := ask(ctx, at, &pb.CollectDebugRequest{})
	if c.asked[id] != nil { // two addresses lead to the same node
		at.Close()
		return nil
	}
	if err != nil {
		err = errors.New(client.Message(err))
		if id == "" {
			at.Close()
			return c.add(support.File{Name: name, Err: err})
		}
		files = append(files, support.File{Name: "the rest", Err: err})
	}
	c.asked[id] = at
	return c.addAll("nodes/"+id, files)
}

// maxAnswer limits the size of one node's answer in bytes, because it is kept in memory.
const maxAnswer = 64 << 20

var errTooMuch = fmt.Errorf("the node sent more than %d bytes", maxAnswer)

// ask collects the files of one node. If it fails, it may still return some of them.
func ask(ctx context.Context, at *client.Client, request *pb.CollectDebugRequest) (id string, files []support.File, err error) {
	ctx, cancel := context.WithTimeout(ctx, collectTimeout+request.GetCpuProfile().AsDuration())
	defer cancel()
	stream, err := at.Debug().CollectDebug(ctx, request)
	if err != nil {
		return "", nil, err
	}
	for held := 0; ; {
		part, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return id, files, nil
		}
		if err != nil {
			return id, files, err
		}
		held += len(part.GetData())
		if held > maxAnswer {
			return id, files, errTooMuch
		}
		id = part.GetNodeId()
		files = joined(files, part)
	}
}

// joined appends a part of a file to the file that it belongs to.
func joined(files []support.File, part *pb.CollectDebugResponse) []support.File {
	if len(files) == 0 || files[len(files)-1].Name != part.GetName() {
		files = append(files, support.File{Name: part.GetName()})
	}
	last := &files[len(files)-1]
	last.Content = append(last.Content, part.GetData()...)
	if part.GetError() != "" {
		last.Err = errors.New(part.GetError())
	}
	return files
}

// local adds the files of a node on this machine, which does not have to run.
func (c *collector) local(ctx context.Context) error {
	if c.config.File == "" {
		return c.addLog()
	}
	settings, err := config.Load(c.config.File, os.Environ())
	if err != nil {
		return errors.Join(c.add(support.File{Name: "local/configuration.json", Err: err}), c.addLog())
	}
	c.scrubber = support.NewScrubber(append(settings.Secrets(), c.config.Token)...)
	for file := range support.NodeFiles(ctx, c.config.File, settings) {
		if err := c.addAll("local", []support.File{file}); err != nil {
			return err
		}
	}
	return c.addLog()
}

// addLog adds the log that the command line names.
func (c *collector) addLog() error {
	if c.config.Log == "" {
		return nil
	}
	return c.add(c.logFile())
}

func (c *collector) logFile() support.File {
	const name = "local/log.txt"
	if c.config.Log == "-" {
		return support.TailOf(name, c.config.Input, bundledLog)
	}
	return support.Tail(name, c.config.Log, bundledLog)
}

// cpuProfiles profiles the nodes that answered, all at the same time, so that the profiles show the same load.
func (c *collector) cpuProfiles(ctx context.Context) error {
	if c.config.CPUProfile == 0 {
		return nil
	}
	ids := slices.Sorted(maps.Keys(c.asked))
	profiles := make([]support.File, len(ids))
	var all sync.WaitGroup
	for i, id := range ids {
		all.Go(func() { profiles[i] = cpuProfile(ctx, c.asked[id], c.config.CPUProfile) })
	}
	all.Wait()
	for i, id := range ids {
		if err := c.addAll("nodes/"+id, profiles[i:i+1]); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func cpuProfile(ctx context.Context, at *client.Client, length time.Duration) support.File {
	_, files, err := ask(ctx, at, &pb.CollectDebugRequest{CpuProfile: durationpb.New(length)})
	if err == nil && (len(files) != 1 || files[0].Name != support.CPUProfileName) {
		err = errors.New("the node cannot profile its CPU: upgrade it")
	}
	if err != nil {
		return support.File{Name: support.CPUProfileName, Err: err}
	}
	return files[0]
}

// samples asks the nodes that answered again, once in each interval.
func (c *collector) samples(ctx context.Context) error {
	end := time.Now().Add(c.config.Duration)
	for n := 1; time.Now().Add(c.config.Interval).Before(end); n++ {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(c.config.Interval):
		}
		for _, id := range slices.Sorted(maps.Keys(c.asked)) {
			_, files, err := ask(ctx, c.asked[id], &pb.CollectDebugRequest{Sample: true})
			if err != nil {
				files = append(files, support.File{Name: "the rest", Err: errors.New(client.Message(err))})
			}
			if err := c.addAll(fmt.Sprintf("nodes/%s/samples/%03d", id, n), files); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *collector) addAll(below string, files []support.File) error {
	for _, file := range files {
		file.Name = below + "/" + file.Name
		if err := c.add(file); err != nil {
			return err
		}
	}
	return nil
}

// add writes a file. Nodes have already removed their own secrets. This removes
// the secrets that are known here, and texts that look like secrets. Profiles
// are binary and are not changed.
func (c *collector) add(file support.File) error {
	if path.Ext(file.Name) != ".pprof" {
		file.Content = c.scrubber.Scrub(file.Content)
	}
	if file.Err != nil {
		file.Err = errors.New(string(c.scrubber.Scrub([]byte(client.Message(file.Err)))))
	}
	return c.archive.Add(file)
}
