// Reads rendered manifests from standard input and decodes each into Kubernetes' own type of its kind. An unknown field, a wrong
// type and an unknown kind are errors. With an argument, the folder of hexcab's binaries, services also read their settings.
package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kyaml "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/yaml"
)

var kinds = map[string]func() any{
	"networking.k8s.io/v1 NetworkPolicy":     func() any { return new(networkingv1.NetworkPolicy) },
	"apps/v1 Deployment":                     func() any { return new(appsv1.Deployment) },
	"autoscaling/v2 HorizontalPodAutoscaler": func() any { return new(autoscalingv2.HorizontalPodAutoscaler) },
	"batch/v1 CronJob":                       func() any { return new(batchv1.CronJob) },
	"batch/v1 Job":                           func() any { return new(batchv1.Job) },
	"policy/v1 PodDisruptionBudget":          func() any { return new(policyv1.PodDisruptionBudget) },
	"v1 ConfigMap":                           func() any { return new(corev1.ConfigMap) },
	"v1 Service":                             func() any { return new(corev1.Service) },
}

func main() {
	documents := kyaml.NewYAMLReader(bufio.NewReader(os.Stdin))
	read, wrong := 0, 0
	for {
		document, err := documents.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		var head struct {
			metav1.TypeMeta   `json:",inline"`
			metav1.ObjectMeta `json:"metadata"`
		}
		if err := yaml.Unmarshal(document, &head); err != nil || head.Kind == "" {
			if err != nil {
				fmt.Println(err)
				wrong++
			}
			continue
		}
		kind := head.APIVersion + " " + head.Kind
		if create, known := kinds[kind]; known {
			object := create()
			err = yaml.UnmarshalStrict(document, object)
			if deployment, is := object.(*appsv1.Deployment); is && err == nil && len(os.Args) > 1 {
				err = readSettings(deployment, os.Args[1])
			}
		} else {
			err = errors.New("no such kind is expected")
		}
		if err != nil {
			fmt.Printf("%s %s: %v\n", kind, head.Name, err)
			wrong++
		}
		read++
	}
	fmt.Printf("%d manifests, %d wrong\n", read, wrong)
	if wrong > 0 || read == 0 {
		os.Exit(1)
	}
}
