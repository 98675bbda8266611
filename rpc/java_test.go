package rpc

import (
	"context"
	"maps"
	"strings"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/protocol/base"

	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestColoursForJava(t *testing.T) {
	const ofCheckout, ofPay = "bg_color_checkout", "bg_color_pay"
	type colors = map[string]string
	java := &sdk.JavaRouting{Applications: []string{"cart"}}
	for name, tt := range map[string]struct {
		prepare   func(checkout, pay *sdk.Channel)
		instances func(p *callPath)
		self      sdk.Identity
		passedOn  colors
		want      colors
	}{
		"two channels": {want: colors{ofCheckout: "blue", ofPay: "green"}},
		"not asked for": {
			prepare: func(checkout, _ *sdk.Channel) { checkout.Java = nil },
			want:    colors{ofPay: "green"},
		},
		"the callee has the SDK": {
			instances: func(p *callPath) {
				for _, i := range p.instances {
					i.GetURL().SetParam(registry.KeyMark, "1")
				}
			},
			want: colors{},
		},
		"a member replaces the colour": {
			self:     sdk.Identity{Service: "ledger", Color: sdk.Blue},
			passedOn: colors{ofPay: "green"},
			want:     colors{ofCheckout: "blue", ofPay: "blue"},
		},
		"the callee stands in for an empty colour": {
			instances: func(p *callPath) {
				p.instances = []base.Invoker{p.instances[1]}
				p.router.Notify(p.instances)
			},
			want: colors{ofCheckout: "green", ofPay: "green"},
		},
		"the release has ended": {
			prepare:  func(_, pay *sdk.Channel) { pay.State, pay.Revision = sdk.Idle, 8 },
			passedOn: colors{ofPay: "green"},
			want:     colors{ofCheckout: "blue"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			first, pay := checkoutChannel(sdk.UseOther), checkoutChannel(sdk.UseOther)
			first.Java, pay.Java, pay.Name, pay.Services = java, java, "pay", []string{"ledger"}
			if tt.prepare != nil {
				tt.prepare(first, pay)
			}
			if tt.self.Service == "" {
				tt.self.Service = "gateway"
			}
			p := newCallPath(t, tt.self, first, pay)
			if tt.instances != nil {
				tt.instances(p)
			}
			const text = "#1~checkout:b:7~pay:g:7"
			inv := newInvocation()
			inv.SetAttachment(tracing.Key, text)
			for key, value := range tt.passedOn {
				inv.SetAttachment(key, value)
			}
			ctx, _ := p.tracer.Receive(context.Background(), text, true)
			if err := p.interceptor.Invoke(ctx, p.cluster, inv).Error(); err != nil {
				t.Fatal(err)
			}
			got := colors{}
			for key := range inv.Attachments() {
				if value, _ := inv.GetAttachment(key); strings.HasPrefix(key, "bg_") && value != "" {
					got[key] = value
				}
			}
			if !maps.Equal(got, tt.want) {
				t.Errorf("got %v, want %v", got, tt.want)
			}
		})
	}
}
