apiVersion: bluegreen/v1
channel: shop
release: v1
first: blue
note: ticket-7
deploy: {url: "http://deploy.invalid/"}
ramp: {steps: [50], hold: 15s}
verify: {manual: false}
