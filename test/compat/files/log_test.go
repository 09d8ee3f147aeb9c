package files_test

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
)

// jsonLog describes the fields of info lines. Warnings depend on the machine and its load.
func jsonLog(r *run) {
	r.startServer(`
		log_format = "json"
		log_file   = "$DIR/server.log"`)
	r.check(r.node.Terminate())
	r.describeModes("server.log")

	all := lines(r.readFile("server.log"))
	occurrences := map[string]int{}
	for _, line := range all {
		var entry fields
		r.check(json.Unmarshal([]byte(line), &entry))

		for name := range entry {
			occurrences[name]++
		}
		if strings.Contains(strings.ToLower(line), `level":"info"`) {
			r.describeJSON("a line", []byte(line), "@level", "@module")
		}
	}

	for name, count := range occurrences {
		r.factIf(count == len(all), "every line has %s", name)
	}
}

var (
	upToLevel = regexp.MustCompile(`^.*?INFO\S* +`)
	digit     = regexp.MustCompile(`\d`)
)

func standardLog(r *run) {
	r.startServer(`log_file = "$DIR/server.log"`)
	r.check(r.node.Terminate())

	for _, line := range lines(r.readFile("server.log")) {
		start := upToLevel.FindString(line)
		r.factIf(start != "", "a line starts like %q", digit.ReplaceAllString(start, "0"))
	}
}

func logRotation(r *run) {
	r.check(os.Mkdir(r.path("logs"), 0o700))
	r.startServer(`
		log_file         = "$DIR/logs/"
		log_rotate_bytes = 200`)
	r.check(r.node.Terminate())
	r.describeModes("logs")
}
