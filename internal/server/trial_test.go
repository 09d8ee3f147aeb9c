package server

import (
	"testing"

	"github.com/strongroom/strongroom/internal/settings"
)

func TestTrialTakesPrecedence(t *testing.T) {
	for _, values := range [][]string{{"true", "false"}, {"false", "true"}} {
		var config Config
		var options Options
		for _, value := range values {
			if err := config.setTrial(settings.Field{Name: "trial", Value: value}); err != nil {
				t.Fatal(err)
			}
			if err := options.flags().Set("trial", value); err != nil {
				t.Fatal(err)
			}
		}

		if !config.isTrial() {
			t.Errorf("the settings %v start production", values)
		}
		if !*options.Trial {
			t.Errorf("the flags %v start production", values)
		}
	}
}
