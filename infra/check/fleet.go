// The rules for the containers of a real fleet, which every container that is added to compose.yaml must follow, too.
package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// Their pages are published on loopback, for an SSH tunnel.
var observers = []string{"grafana", "jaeger"}

// fleetProblems describes each broken rule.
func fleetProblems(project *types.Project) []string {
	var problems []string
	for name, service := range project.Services {
		require := func(holds bool, problem string) {
			if !holds {
				problems = append(problems, fmt.Sprintf("%s %s", name, problem))
			}
		}
		for _, port := range service.Ports {
			require(name == "caddy" || slices.Contains(observers, name) && port.HostIP == "127.0.0.1", "publishes a port")
		}
		require(!slices.Contains(service.Command, "sign-in"), "gives tokens to everybody")
		require(service.Logging != nil && service.Logging.Options["max-size"] != "", "has a log without a limit")
		require(service.Restart == "unless-stopped" || isJob(project, name) || slices.Contains(service.Profiles, "tools"),
			"does not start after a reboot")
		for key, value := range service.Environment {
			if value == nil {
				continue
			}
			require(!strings.Contains(*value, "://127.0.0.1"), "has a loopback address in "+key)
			require(!strings.Contains(*value, "sandbox"), "has the sandbox in "+key)
			require(key != "HEXCAB_TRIAL" || *value == "false", "is a trial")
			require(!strings.HasSuffix(key, "PASSWORD") || *value != "hexcab", "has a known password in "+key)
			if key == "HEXCAB_KAFKA__SECURITY_PROTOCOL" {
				hasPassword := slices.ContainsFunc(service.Volumes, func(volume types.ServiceVolumeConfig) bool {
					return volume.Source == "kafka-login"
				})
				require(*value == "sasl_plaintext" && hasPassword, "has no login for Kafka")
			}
		}
	}
	for _, setting := range [][3]string{
		{"gateway", "HEXCAB_TAKES_CARDS", "false"},
		{"gateway", "HEXCAB_HTTP__PROXIES", "1"},
		{"payment", "HEXCAB_PROCESSOR__PAYMENT_METHOD", ""},
		{"kafka", "KAFKA_LOG_FLUSH_INTERVAL_MESSAGES", "1"},
		{"kafka", "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "CLIENTS:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT"},
	} {
		if value := project.Services[setting[0]].Environment[setting[1]]; value == nil || *value != setting[2] {
			problems = append(problems, fmt.Sprintf("%s needs %s=%q", setting[0], setting[1], setting[2]))
		}
	}
	return problems
}

// isJob says whether another container waits for the end of this one.
func isJob(project *types.Project, name string) bool {
	for _, service := range project.Services {
		if service.DependsOn[name].Condition == types.ServiceConditionCompletedSuccessfully {
			return true
		}
	}
	return false
}
