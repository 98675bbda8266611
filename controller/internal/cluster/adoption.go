package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/pods"
	"github.com/bluegreen-go/bluegreen/controller/internal/revision"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// CheckAdoptable returns an error with the field and the remedy if a Deployment cannot run as two colours.
func (s *Scope) CheckAdoptable(ctx context.Context, template *Deployment, r *revision.Revision) error {
	const orRemove = ", or remove the Deployment from the list"
	for i, volume := range template.Spec.Template.Spec.Volumes {
		if volume.PersistentVolumeClaim == nil {
			continue
		}
		var claim corev1.PersistentVolumeClaim
		field := fmt.Sprintf("spec.template.spec.volumes[%d]", i)
		if err := s.getObject(ctx, volume.PersistentVolumeClaim.ClaimName, &claim); err != nil {
			return fmt.Errorf("%s: %w; create the claim"+orRemove, field, err)
		}
		if modes := claim.Spec.AccessModes; !slices.Contains(modes, corev1.ReadWriteMany) && !slices.Contains(modes, corev1.ReadOnlyMany) {
			return fmt.Errorf("%s: claim %s has the access modes %v, but the pods of both colours would use it at once; use a claim with ReadWriteMany"+orRemove, field, claim.Name, modes)
		}
	}
	if template.Spec.Strategy.Type == appsv1.RecreateDeploymentStrategyType {
		return errors.New("spec.strategy.type: Recreate forbids old and new pods at the same time, but a release runs both; set RollingUpdate" + orRemove)
	}
	err := s.Client.Create(ctx, s.renderDeployment(Target{Color: sdk.Blue, Revision: r, Scale: ScaleOf(nil, nil)}, template, template.Replicas()), client.DryRunAll)
	if client.IgnoreAlreadyExists(err) != nil {
		return fmt.Errorf("the cluster does not accept its colours: %w; allow them"+orRemove, err)
	}
	return nil
}

// ReportedName returns the service name that the pods report. It returns "" if they report none or several.
func (s *Service) ReportedName(reports []sdk.Report) (name string) {
	hosts := s.podHostNames(func(p pods.Pod) bool { return !p.IsTerminating && p.Host == p.Name }) // other host names may be shared
	for i := range reports {
		if id := reports[i].Identity; slices.Contains(hosts, id.Host) {
			if name != "" && name != id.Service {
				return ""
			}
			name = id.Service
		}
	}
	return name
}
