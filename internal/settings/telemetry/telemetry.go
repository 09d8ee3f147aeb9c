// Package telemetry decodes the telemetry block of a configuration.
package telemetry

import (
	"os"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/internal/settings"
)

const (
	notYet        = "this release does not support it"
	noSuchFeature = "this server has no such feature"
)

// Settings are the keys of the telemetry block
// (https://developer.hashicorp.com/vault/docs/configuration/telemetry). path is where Prometheus scrapes the metrics.
func Settings(d *settings.Decoder, o *metrics.Options, path string) settings.Setters {
	disableHostname := true
	var hostLabel, disableHostnameIsSet bool
	// The keys come in any order, so each one that affects the host name derives it again.
	updateHost := func() {
		o.Host = ""
		if !disableHostname || hostLabel {
			o.Host, _ = os.Hostname()
		}
		o.HostInName = o.Host != "" && !hostLabel

		o.StatsdHost = ""
		if !disableHostnameIsSet && len(o.Sinks) > 0 {
			o.StatsdHost, _ = os.Hostname()
		}
	}

	sink := func(s metrics.Sink) settings.Setter {
		return func(f settings.Field) error {
			defer updateHost()
			return addSink(o, s, f)
		}
	}

	known := settings.Setters{
		"metrics_prefix":            settings.Text(&o.Prefix),
		"prometheus_retention_time": settings.Duration(&o.Retention),
		"usage_gauge_period":        settings.Duration(&o.UsagePeriod),
		"disable_hostname": func(f settings.Field) error {
			defer updateHost()
			disableHostnameIsSet = true
			return settings.Boolean(&disableHostname)(f)
		},
		"statsd_address":   sink(metrics.Sink{Network: "udp"}),
		"statsite_address": sink(metrics.Sink{Network: "tcp"}),
		"dogstatsd_addr":   sink(metrics.Sink{Network: "udp", Dog: true}),
		"dogstatsd_tags":   settings.Texts(&o.Tags),
		"enable_hostname_label": func(f settings.Field) error {
			defer updateHost()
			return settings.Boolean(&hostLabel)(f)
		},
		"filter_default": func(f settings.Field) error {
			show := true
			err := settings.Boolean(&show)(f)
			o.HideOthers = !show
			return err
		},
		"prefix_filter": func(f settings.Field) error {
			err := settings.Texts(&o.Filter)(f)
			for _, rule := range o.Filter {
				if !strings.HasPrefix(rule, "+") && !strings.HasPrefix(rule, "-") {
					return f.Errorf("%q must begin with + or -: \"+vault.token\" allows metrics that start with vault.token, "+
						"and \"-vault.expire\" blocks those that start with vault.expire", rule)
				}
			}
			return err
		},
	}

	// A user who configures a destination expects metrics there, so these keys are errors. Keys that only tune it are ignored.
	for _, name := range []string{"circonus_api_token", "circonus_submission_url", "stackdriver_project_id"} {
		known[name] = rejectUnsupported(path)
	}

	d.Ignore(known, notYet, "lease_metrics_epsilon", "num_lease_metrics_buckets",
		"add_lease_metrics_namespace_labels", "add_mount_point_rollback_metrics",
		"stackdriver_location", "stackdriver_namespace", "stackdriver_debug_logs")
	for _, name := range []string{"api_app", "api_url", "submission_interval", "check_id", "check_force_metric_activation",
		"check_instance_id", "check_search_tag", "check_tags", "check_display_name", "broker_id", "broker_select_tag"} {
		known["circonus_"+name] = d.Ignored(notYet)
	}
	return d.Ignore(known, noSuchFeature, "maximum_gauge_cardinality")
}

// addSink adds s with the address in f. It ignores an empty address.
func addSink(o *metrics.Options, s metrics.Sink, f settings.Field) error {
	if err := settings.Text(&s.Address)(f); err != nil {
		return err
	}
	if s.Address == "" {
		return nil
	}

	if path, ok := strings.CutPrefix(s.Address, "unix://"); ok && s.Dog {
		s.Network, s.Address = "unixgram", path
	} else if err := settings.Address(&s.Address)(f); err != nil {
		return err
	}

	if !slices.Contains(o.Sinks, s) { // a duplicate would double every count
		o.Sinks = append(o.Sinks, s)
	}
	return nil
}

// rejectUnsupported rejects an unsupported metrics service, unless the value is empty.
func rejectUnsupported(path string) settings.Setter {
	return func(f settings.Field) error {
		if f.Value == "" {
			return nil
		}
		return f.Errorf("this service is not supported: use statsd_address or dogstatsd_addr, "+
			"or scrape the metrics at %s?format=prometheus (docs/operations/monitoring.md)", path)
	}
}

// DefaultRetention is Vault's default for prometheus_retention_time.
const DefaultRetention = 24 * time.Hour
