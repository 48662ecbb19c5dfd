/** A process or thread of Node starts the learning backend as a browser does: the kernels need no files. */
export { startBackend as startBackendOnNode } from '../ml/backend.ts';
