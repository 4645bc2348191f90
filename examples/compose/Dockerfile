# Compile the program first: CGO_ENABLED=0 go build -o wallet .
FROM scratch
COPY wallet /wallet
USER 65534
ENTRYPOINT ["/wallet"]
