//go:build linux

package kubelet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
)

// tokenLifetime is the lifetime of a service account token in seconds. Tokens are not renewed.
const tokenLifetime = 24 * 60 * 60

// prepareVolumes writes the files of the pod's volumes and returns the mounts of the container.
func (w *worker) prepareVolumes(ctx context.Context) ([]mount, error) {
	for _, volume := range w.pod.Spec.Volumes {
		files, err := w.readVolume(ctx, volume.VolumeSource)
		if err == nil {
			err = writeFiles(filepath.Join(w.dir, "volumes", volume.Name), files)
		}
		if err != nil {
			return nil, fmt.Errorf("failed to prepare volume %s: %w", volume.Name, err)
		}
	}
	var mounts []mount
	for _, m := range w.container.VolumeMounts {
		mounts = append(mounts, mount{Source: filepath.Join(w.dir, "volumes", m.Name), Target: m.MountPath})
	}
	return mounts, nil
}

// readVolume returns the files of a volume, by path.
func (w *worker) readVolume(ctx context.Context, volume corev1.VolumeSource) (map[string]string, error) {
	files := map[string]string{}
	switch {
	case volume.EmptyDir != nil:
		return files, nil
	case volume.ConfigMap != nil:
		data, err := w.readConfigMap(ctx, volume.ConfigMap.Name, volume.ConfigMap.Optional)
		return selectItems(data, volume.ConfigMap.Items), err
	case volume.Secret != nil:
		data, err := w.readSecret(ctx, volume.Secret.SecretName, volume.Secret.Optional)
		return selectItems(data, volume.Secret.Items), err
	case volume.Projected != nil:
		for _, source := range volume.Projected.Sources {
			part, err := w.readProjection(ctx, source)
			if err != nil {
				return nil, err
			}
			maps.Copy(files, part)
		}
		return files, nil
	}
	return nil, errors.New("unsupported volume type: want emptyDir, configMap, secret or projected")
}

// readProjection returns the files of one source of a projected volume.
func (w *worker) readProjection(ctx context.Context, source corev1.VolumeProjection) (map[string]string, error) {
	switch {
	case source.ConfigMap != nil:
		data, err := w.readConfigMap(ctx, source.ConfigMap.Name, source.ConfigMap.Optional)
		return selectItems(data, source.ConfigMap.Items), err
	case source.Secret != nil:
		data, err := w.readSecret(ctx, source.Secret.Name, source.Secret.Optional)
		return selectItems(data, source.Secret.Items), err
	case source.ServiceAccountToken != nil:
		account := &corev1.ServiceAccount{Namespace: w.pod.Namespace, Name: w.pod.Spec.ServiceAccountName}
		request := &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{ExpirationSeconds: new(int64(tokenLifetime))}}
		err := w.Client.SubResource("token").Create(ctx, account, request)
		return map[string]string{source.ServiceAccountToken.Path: request.Status.Token}, err
	case source.DownwardAPI != nil:
		files := map[string]string{}
		for _, item := range source.DownwardAPI.Items {
			if item.FieldRef != nil {
				files[item.Path] = w.downwardAPIFields()[item.FieldRef.FieldPath]
			}
		}
		return files, nil
	}
	return nil, errors.New("unsupported source of a projected volume: want configMap, secret, serviceAccountToken or downwardAPI")
}

// selectItems returns the listed keys under their paths, or all keys if none is listed.
func selectItems(data map[string]string, items []corev1.KeyToPath) map[string]string {
	if len(items) == 0 {
		return data
	}
	files := map[string]string{}
	for _, item := range items {
		files[item.Path] = data[item.Key]
	}
	return files
}

func writeFiles(dir string, files map[string]string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for name, content := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o600)); err != nil {
			return err
		}
	}
	return nil
}
