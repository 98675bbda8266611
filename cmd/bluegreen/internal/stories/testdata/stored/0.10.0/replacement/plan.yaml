apiVersion: bluegreen/v1
channel: shop
release: v3
first: blue
note: ticket-7
deploy: {url: "http://deploy.invalid/", versions: {order: v3, stock: v3}}
ramp: {steps: [50]}
verify: {manual: true}
optionalReferences: [shop.Coupons]
