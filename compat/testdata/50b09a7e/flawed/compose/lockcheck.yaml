compose: compose.yaml
service: billing
once: true
faults: [overtake]
