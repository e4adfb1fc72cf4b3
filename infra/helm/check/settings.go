// Lets each service read the settings that a Deployment gives it: a key that the service does not know is an error.
package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
)

// Names for `hexcab service` that differ from the container's.
var serviceOf = map[string]string{"sandbox": "payment-sandbox"}

// readSettings runs the service with the variables of the Deployment and --print-config. Secrets and mounted files have
// any content.
func readSettings(deployment *appsv1.Deployment, binaries string) error {
	container := deployment.Spec.Template.Spec.Containers[0]
	service, known := serviceOf[container.Name]
	if !known {
		service = container.Name
	}
	files, err := os.MkdirTemp("", "hexcab-settings.")
	if err != nil {
		return err
	}
	defer os.RemoveAll(files)

	command := exec.Command(filepath.Join(binaries, "hexcab"), "service", service, "--print-config")
	for _, variable := range container.Env {
		value := variable.Value
		if variable.ValueFrom != nil {
			value = "secret"
		}
		for _, mount := range container.VolumeMounts {
			if name, isFile := strings.CutPrefix(value, mount.MountPath+"/"); isFile {
				value = filepath.Join(files, name)
				if err := os.WriteFile(value, []byte("secret"), 0o600); err != nil {
					return err
				}
				break
			}
		}
		command.Env = append(command.Env, variable.Name+"="+value)
	}
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("hexcab service %s --print-config: %w: %s", service, err, strings.TrimSpace(string(output)))
	}
	return nil
}
