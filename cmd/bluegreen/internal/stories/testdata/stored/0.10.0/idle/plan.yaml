apiVersion: bluegreen/v1
channel: shop
release: v2
first: blue
note: ticket-7
deploy: {url: "http://deploy.invalid/"}
ramp: {steps: [50]}
verify: {manual: true}
idle: true
