apiVersion: bluegreen/v1
channel: shop
release: v2
first: blue
note: ticket-7
deploy: {url: "http://deploy.invalid/"}
ramp: {steps: [50]}
verify: {manual: true}
gates: [{name: smoke, command: "true"}, {name: alive, url: "http://127.0.0.1:8000/", headersFromEnv: {X-Host: HOME}}]
