/** The binding under net.BlockList and net.SocketAddress. It only compares addresses, so it is lent. */
import { realBinding } from '../runtime/internals.ts';
import type { Call } from '../runtime/realm.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';

type NativeClass = new (...given: unknown[]) => object;

/** A class whose results and errors are values of the program's realm. */
function lentClass({ realm }: Runtime, Native: NativeClass): Call {
  const methods = Native.prototype as Record<string, Call>;
  const prototype = Object.create(methods) as Record<string, Call>;
  for (const name of Object.getOwnPropertyNames(methods)) {
    if (name !== 'constructor') prototype[name] = realm.lend(methods[name]!, name);
  }
  const make = realm.lend((...given: unknown[]) => Object.setPrototypeOf(new Native(...given), prototype) as object);
  return realm.own(make);
}

function blockList(runtime: Runtime): object {
  const { BlockList, SocketAddress } = realBinding<Record<string, NativeClass>>('block_list');
  return { BlockList: lentClass(runtime, BlockList!), SocketAddress: lentClass(runtime, SocketAddress!) };
}

export const addressBindings: Makers = { block_list: blockList };
