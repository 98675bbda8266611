package revision

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

func TestVersionChangesOnlyWithTheCodeAndItsConfiguration(t *testing.T) {
	ch := &v1alpha1.Channel{Name: "checkout"}
	take := func(edit func(*appsv1.Deployment, *corev1.Secret)) Snapshot {
		d, secret := &appsv1.Deployment{}, &corev1.Secret{Data: map[string][]byte{"key": []byte("a")}}
		d.Name, secret.Name = "order", "login"
		d.Spec.Template.Spec = corev1.PodSpec{
			Containers: []corev1.Container{{Name: "app", Image: "images.test:5000/order:v1"}},
			Volumes:    []corev1.Volume{{Secret: &corev1.SecretVolumeSource{SecretName: "login"}}},
		}
		edit(d, secret)
		s, err := Take(ch, d, func(_ string, into client.Object) error {
			if target, isSecret := into.(*corev1.Secret); isSecret {
				secret.DeepCopyInto(target)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	base := take(func(*appsv1.Deployment, *corev1.Secret) {})
	// With another hash, as after a change of the Kubernetes types, an upgrade of the controller releases all services.
	if want := "v1-0c0fcb9763"; base.Version != want {
		t.Errorf("got version %s, want %s as with the released controller", base.Version, want)
	}
	if used := base.Spec.Template.Spec.Volumes[0].Secret.SecretName; !strings.HasPrefix(base.Version, "v1-") || used == "login" || used != base.Objects[0].GetName() {
		t.Errorf("got version %s with Secret %s, want the tag v1 and a copy of the Secret", base.Version, used)
	}
	if s := take(func(d *appsv1.Deployment, _ *corev1.Secret) { d.Spec.Replicas, d.Spec.Paused = new(int32(7)), true }); s.Version != base.Version {
		t.Errorf("after scaling and pausing: got %s, want %s", s.Version, base.Version)
	}
	if s := take(func(_ *appsv1.Deployment, s *corev1.Secret) { s.Data["key"] = []byte("b") }); s.Version == base.Version {
		t.Errorf("after a change of the Secret: got %s again", s.Version)
	} else if got := s.ChangedSecrets(&base.Revision); !slices.Equal(got, []string{"login"}) {
		t.Errorf("got the changed Secrets %q, want login", got)
	}
	untracked := take(func(_ *appsv1.Deployment, s *corev1.Secret) {
		s.Annotations = map[string]string{v1alpha1.AnnotationTrack: "false"}
	})
	if len(untracked.Objects) > 0 {
		t.Errorf("got the copies %v of a Secret that is not tracked", untracked.Copies)
	}
	ch.Spec.Secrets = v1alpha1.SecretsLive
	for track, want := range map[string]string{"": untracked.Version, "true": base.Version} {
		if s := take(func(_ *appsv1.Deployment, s *corev1.Secret) {
			s.Annotations = map[string]string{v1alpha1.AnnotationTrack: track}
		}); s.Version != want {
			t.Errorf("live Secret with track=%q: got %s, want %s", track, s.Version, want)
		}
	}
}
