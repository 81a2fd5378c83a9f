# An image that runs shards of a sweep. Build it in the project's folder:
#   docker build -f .ci/sweep/Dockerfile -t wavetank-sweep:0.9.0 .
FROM node:26-slim
WORKDIR /wavetank
COPY . .
RUN npm ci --no-fund --no-audit
ENTRYPOINT ["node", "dist/runtime-node/cli/main.js"]
