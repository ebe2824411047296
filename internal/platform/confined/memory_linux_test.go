package confined

import (
	"context"
	"io"
	"os"
	"strings"
	"testing"
	"time"
)

const (
	scoreCommand = "print-oom-score"
	deafCommand  = "ignore-input"
	scoreFile    = "/proc/self/oom_score_adj"
)

func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == scoreCommand {
		LimitMemory(context.Background(), 256<<20)
		score, _ := os.ReadFile(scoreFile) // the test fails without it
		_, _ = os.Stdout.Write(score)
		return
	}
	if len(os.Args) == 2 && os.Args[1] == deafCommand {
		<-time.After(time.Minute)
		return
	}
	m.Run()
}

func TestDismissEndsAChildThatDoesNotReadItsInput(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	p := Start(self, deafCommand, nil)
	p.Dismiss()
	if p.State() == nil || p.State().Exited() {
		t.Errorf("it was not killed: %v", p.State())
	}
}

func TestChildIsTheFirstVictimOfTheOOMKiller(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	child := Start(self, scoreCommand, Environment())
	_, out, err := child.Pipes()
	if err != nil {
		t.Fatal(err)
	}
	score, err := io.ReadAll(out)
	if endErr := child.End(); err != nil || endErr != nil || strings.TrimSpace(string(score)) != "1000" {
		t.Errorf("the child has the score %q: %v, %v", score, err, endErr)
	}
}
