// Reads rendered manifests from standard input and decodes each into Kubernetes' own type of its kind. An unknown field, a wrong
// type and an unknown kind are errors. With an argument, the folder with the program hexcab, services also read their settings.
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
	"k8s.io/apimachinery/pkg/runtime"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	kyaml "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/yaml"
)

// The API groups that the chart uses.
var groups = runtime.NewSchemeBuilder(
	appsv1.AddToScheme, autoscalingv2.AddToScheme, batchv1.AddToScheme,
	corev1.AddToScheme, networkingv1.AddToScheme, policyv1.AddToScheme,
)

func main() {
	kinds := runtime.NewScheme()
	utilruntime.Must(groups.AddToScheme(kinds))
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
		object, err := kinds.New(head.GroupVersionKind())
		if err == nil {
			err = yaml.UnmarshalStrict(document, object)
		}
		if err == nil {
			err = checkResources(object)
		}
		if deployment, is := object.(*appsv1.Deployment); is && err == nil && len(os.Args) > 1 {
			err = readSettings(deployment, os.Args[1])
		}
		if err != nil {
			fmt.Printf("%s %s %s: %v\n", head.APIVersion, head.Kind, head.Name, err)
			wrong++
		}
		read++
	}
	fmt.Printf("%d manifests, %d wrong\n", read, wrong)
	if wrong > 0 || read == 0 {
		os.Exit(1)
	}
}
