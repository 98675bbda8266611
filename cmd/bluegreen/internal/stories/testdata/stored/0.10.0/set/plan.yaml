apiVersion: bluegreen/v1
channel: shop
note: ticket-7
deploy: {url: "http://deploy.invalid/"}
ramp: {steps: [50]}
verify: {manual: true}
