package author

import (
	"os"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/validation"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/reconciler/checkout"
)

// openCheckout opens the configuration in a folder, with the limits that a node would take from the environment
// variables. The caller closes it.
func openCheckout(dir string) (*checkout.Checkout, error) {
	limits, err := config.LimitsFrom(os.Environ())
	if err != nil {
		return nil, err
	}
	return checkout.Open(dir, validation.ReadLimits(limits))
}

// directoryOf returns the optional argument DIR, which defaults to the current directory.
func directoryOf(args []string) string {
	if len(args) == 0 {
		return "."
	}
	return args[0]
}
