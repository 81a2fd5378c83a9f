/** The parts of the gRPC library that a node uses. The build bundles them into this file. */

export type * from '@grpc/grpc-js';
export { Metadata, Server, ServerCredentials, ServerInterceptingCall, status } from '@grpc/grpc-js';
