apiVersion: bluegreen/v1
channel: shop
release: v2
first: blue
note: ticket-7
deploy: {url: "http://deploy.invalid/", versions: {order: v2, stock: v2}}
ramp: {steps: [50]}
verify: {manual: true}
optionalReferences: [shop.Coupons]
