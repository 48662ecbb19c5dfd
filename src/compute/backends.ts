/** Starts the kernels and the accelerator that the systems bring, in a process or thread of Node. */
import { BackendUnavailable, type TaskPlacement } from '../kernel/node/tasks.ts';
import { useByteCopy } from '../kernel/storage/shared-bytes.ts';
import { copyNatively } from '../platform/byte-copy.ts';
import { compileWide, enableWideVectors } from '../platform/wide-vectors.ts';
import type { Accelerator } from '../scenario/services.ts';
import { systemServices } from '../scenario/system-services.ts';
import type { WideModules } from './thread-messages.ts';

const backends = systemServices.flatMap(({ backend }) => backend ?? []);

let compiled: WideModules | undefined;

/** The kernels for all threads of this process that serve simulations. They are compiled at the first call. */
export function wideModules(): WideModules {
  compiled ??= backends.map(({ wideKernels }) => compileWide(wideKernels));
  return compiled;
}

/** Rejects with `BackendUnavailable` where this machine cannot run the kernels. */
export async function startBackends(modules: WideModules = []): Promise<void> {
  enableWideVectors();
  await Promise.all(backends.map(({ start }, index) => start(modules[index])));
  useByteCopy(copyNatively);
}

/** An accelerator that has no device yet. Rejects with `BackendUnavailable` if no system has one. */
export async function createAccelerator(changed?: (placement: TaskPlacement) => void): Promise<Accelerator> {
  const [create] = systemServices.flatMap(({ accelerator }) => accelerator ?? []);
  if (create === undefined) throw new BackendUnavailable('no system computes through WebGPU: run without it');
  return create(changed);
}
