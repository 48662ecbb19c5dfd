/** Addresses as Node's library has them. The binding under net.BlockList only compares them, so it is lent. */
import { shownAddress, type Endpoint } from '../machine/addresses.ts';
import { lentClass } from '../runtime/binding.ts';
import { realBinding } from '../runtime/internals.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';

type NativeClass = new (...given: unknown[]) => object;

function blockList(runtime: Runtime): object {
  const { BlockList, SocketAddress } = realBinding<Record<string, NativeClass>>('block_list');
  return { BlockList: lentClass(runtime, BlockList!), SocketAddress: lentClass(runtime, SocketAddress!) };
}

/** Answers `getsockname` or `getpeername`. */
export function describeEndpoint(out: object, { address, port }: Endpoint, family: 4 | 6): number {
  Object.assign(out, { address: shownAddress(address, family), family: `IPv${family}`, port });
  return 0;
}

export const addressBindings: Makers = { block_list: blockList };
