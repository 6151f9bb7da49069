// Package examples, which tests need not import, lists the examples and runs them, each as a program of its own.
//
// An example is a directory with a package, whose Run function starts a cluster and narrates what happens
// to it, and a main.go that passes the example's name to [Main]. The command-line handling that all examples
// share is in this package; the helpers that their Run functions share are in internal/story.
package examples

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/examples/acks/acks"
	"github.com/brokersim/brokersim/examples/consumer-group/consumergroup"
	"github.com/brokersim/brokersim/examples/exactly-once/exactlyonce"
	"github.com/brokersim/brokersim/examples/failover/failover"
	"github.com/brokersim/brokersim/examples/find-the-bug/findthebug"
	"github.com/brokersim/brokersim/examples/internal/story"
	"github.com/brokersim/brokersim/examples/isolated-leader/isolatedleader"
	"github.com/brokersim/brokersim/examples/logs-pipeline/logspipeline"
	"github.com/brokersim/brokersim/examples/no-coordinator/nocoordinator"
	"github.com/brokersim/brokersim/examples/orders/orders"
	"github.com/brokersim/brokersim/examples/reassign/reassign"
	"github.com/brokersim/brokersim/examples/restart-from-disk/restartfromdisk"
	"github.com/brokersim/brokersim/examples/slow-follower/slowfollower"
	"github.com/brokersim/brokersim/examples/unclean/unclean"
	"github.com/brokersim/brokersim/examples/work-queue/workqueue"
	"github.com/brokersim/brokersim/examples/zookeeper/watcher"
	"github.com/brokersim/brokersim/internal/base/fold"
)

// An Example is a narrated demonstration on a cluster. Run writes the narration to out as it happens, and
// returns the outcome. It passes opts to every cluster that it starts. Shows is a one-line description.
type Example struct {
	Name  string // the name of the example's directory
	Shows string
	Run   func(ctx context.Context, out io.Writer, opts ...brokersim.Option) (story.Outcome, error)
}

// All lists the examples in the recommended order for learning.
var All = []Example{
	{"failover", "a leader is killed under load, and nothing acknowledged is lost", failover.Run},
	{"orders", "consumers keep working while a consumer, a broker and the active coordinator die", orders.Run},
	{"consumer-group", "which member owns which partitions as a group changes, and late commits that are rejected", consumergroup.Run},
	{"isolated-leader", "a leader that is cut off keeps its client, and loses only what was never acknowledged", isolatedleader.Run},
	{"slow-follower", "the high watermark waits for a slow disk, then the ISR shrinks and grows again", slowfollower.Run},
	{"acks", "the same crash under acks 0, 1 and all, with the losses counted", acks.Run},
	{"no-coordinator", "the coordinator dies and records keep flowing; only metadata changes wait", nocoordinator.Run},
	{"unclean", "what an unclean election loses, and why an operator would allow it", unclean.Run},
	{"restart-from-disk", "every node is killed or loses power, and starts again from its disk", restartfromdisk.Run},
	{"exactly-once", "a program dies between writing and committing, with transactions and without", exactlyonce.Run},
	{"work-queue", "a share group survives a slow job, a crashed worker, a dead leader and a poison job", workqueue.Run},
	{"find-the-bug", "a fault search finds that a consumer commits too early, and the fixed one passes", findthebug.Run},
	{"reassign", "a partition moves to an added broker under load, step by step", reassign.Run},
	{"logs-pipeline", "several applications write logs, a group aggregates them in parallel, a broker dies on the way", logspipeline.Run},
	{"zookeeper", "a ZooKeeper client watches the brokers and a partition while the leader dies", watcher.Run},
}

// Drawn returns the examples whose subject the viewer draws. The others have a page too, but no place in its menu.
func Drawn() []Example {
	return slices.DeleteFunc(slices.Clone(All), func(e Example) bool { return e.Name == "logs-pipeline" || e.Name == "zookeeper" })
}

// Main runs the example called name as a program. The exit status is 1 if the example ended with an error or a
// guarantee was violated, and 2 if the command line is invalid.
func Main(name string) {
	for _, e := range All {
		if e.Name == name {
			os.Exit(e.main(os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
		}
	}
	panic("no example is called " + name)
}

func (e Example) main(args []string, in io.Reader, out, errs io.Writer) (status int) {
	show := Show{In: in, Out: out, Aside: errs}
	flags := show.Flags()
	flags.SetOutput(errs)
	flags.Usage = func() {
		fmt.Fprintln(errs, fold.Text(e.Name+": "+e.Shows, fold.Columns))
		flags.PrintDefaults()
	}
	if err := flags.Parse(args); errors.Is(err, flag.ErrHelp) {
		return 0
	} else if err != nil {
		return 2
	}
	if flags.NArg() > 0 {
		fmt.Fprintf(errs, "%s: %.40q is not a flag; -h lists the flags\n", e.Name, flags.Arg(0))
		return 2
	}
	if err := show.Play(context.Background(), e); err != nil {
		fmt.Fprintf(errs, "%s: %v\n", e.Name, err)
		return 1
	}
	return 0
}
