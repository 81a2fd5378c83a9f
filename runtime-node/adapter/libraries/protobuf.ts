/** The library of Protocol Buffers, with the descriptors that gRPC's reflection sends. The build bundles it into this file. */

export { default as protobuf } from 'protobufjs';
export { default as descriptor } from 'protobufjs/ext/descriptor.js';
