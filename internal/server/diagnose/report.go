package diagnose

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/printable"
)

type status string

const (
	statusSkipped status = "skipped"
	statusOK      status = "ok"
	statusWarn    status = "warn"
	statusFail    status = "fail"
)

// result is the outcome of a check or a section. The JSON keys match Vault's, including the capitalized Advice.
type result struct {
	Name     string   `json:"name"`
	Status   status   `json:"status"`
	Message  string   `json:"message,omitempty"`
	Advice   string   `json:"Advice"`
	Children []result `json:"children,omitempty"`
}

func success(name, format string, args ...any) result {
	return result{Name: name, Status: statusOK, Message: fmt.Sprintf(format, args...)}
}

func warning(name, format string, args ...any) result {
	return result{Name: name, Status: statusWarn, Message: fmt.Sprintf(format, args...)}
}

func failure(name, format string, args ...any) result {
	return result{Name: name, Status: statusFail, Message: fmt.Sprintf(format, args...)}
}

func skipped(name, format string, args ...any) result {
	return result{Name: name, Status: statusSkipped, Message: fmt.Sprintf(format, args...)}
}

func (r result) advise(format string, args ...any) result {
	r.Advice = fmt.Sprintf(format, args...)
	return r
}

// section has the worst status of its children.
func section(name string, children ...result) result {
	order := []status{statusSkipped, statusOK, statusWarn, statusFail}
	worst := 0
	for _, c := range children {
		worst = max(worst, slices.Index(order, c.Status))
	}
	return result{Name: name, Status: order[worst], Children: children}
}

func (r result) print(w io.Writer, format string) {
	if format != "json" {
		r.printTree(w, "")
		return
	}

	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	e.Encode(r)
}

func (r result) printTree(w io.Writer, indent string) {
	label := map[status]string{statusSkipped: "skipped", statusOK: "success", statusWarn: "warning", statusFail: "failure"}[r.Status]
	fmt.Fprintf(w, "%s[ %s ] %s\n", indent, label, printable.Replace(strings.TrimSuffix(r.Name+": "+r.Message, ": "), ' '))
	if r.Advice != "" {
		fmt.Fprintf(w, "%s            %s\n", indent, printable.Replace(r.Advice, ' '))
	}

	for _, c := range r.Children {
		c.printTree(w, indent+"  ")
	}
}
