// Checks that each container has resources. A namespace with a quota refuses a pod otherwise.
package main

import (
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

func checkResources(object runtime.Object) error {
	var pod corev1.PodSpec
	switch workload := object.(type) {
	case *appsv1.Deployment:
		pod = workload.Spec.Template.Spec
	case *batchv1.Job:
		pod = workload.Spec.Template.Spec
	case *batchv1.CronJob:
		pod = workload.Spec.JobTemplate.Spec.Template.Spec
	}
	for _, container := range slices.Concat(pod.InitContainers, pod.Containers) {
		requests, limits := container.Resources.Requests, container.Resources.Limits
		if requests.Cpu().IsZero() || requests.Memory().IsZero() || limits.Memory().IsZero() {
			return fmt.Errorf("container %s needs requests for CPU and memory, and a limit for memory", container.Name)
		}
	}
	return nil
}
