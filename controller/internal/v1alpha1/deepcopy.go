package v1alpha1

import (
	"slices"

	"k8s.io/apimachinery/pkg/runtime"
)

// DeepCopy returns a copy that shares no memory with c.
func (c *Channel) DeepCopy() *Channel {
	out := *c
	c.DeepCopyInto(&out.ObjectMeta)
	out.Spec.Deployments = slices.Clone(c.Spec.Deployments)
	out.Spec.Collect = c.Spec.Collect.DeepCopy()
	out.Spec.Plan = c.Spec.Plan.DeepCopy()
	out.Status.Blockers = slices.Clone(c.Status.Blockers)
	out.Status.Templates = slices.Clone(c.Status.Templates)
	out.Status.Services = slices.Clone(c.Status.Services)
	out.Status.Rejected = slices.Clone(c.Status.Rejected)
	out.Status.RejectedEarlier = slices.Clone(c.Status.RejectedEarlier)
	out.Status.Conditions = slices.Clone(c.Status.Conditions)
	return &out
}

// DeepCopyObject implements [runtime.Object].
func (c *Channel) DeepCopyObject() runtime.Object { return c.DeepCopy() }

// DeepCopyObject implements [runtime.Object].
func (l *ChannelList) DeepCopyObject() runtime.Object {
	out := *l
	l.DeepCopyInto(&out.ListMeta)
	out.Items = slices.Clone(l.Items)
	for i := range l.Items {
		out.Items[i] = *l.Items[i].DeepCopy()
	}
	return &out
}
