/**
 * The library and the native bindings of the running Node.
 *
 * Node offers neither. Its own functions hold them in their closures, though, and the inspector can read a closure.
 */
import type { Session } from 'node:inspector';
import { ask, openSession } from '../inspector.ts';

export type Members = Readonly<Record<string, unknown>>;

interface Property {
  readonly name: string;
  readonly value?: { readonly objectId?: string; readonly description?: string };
}

interface Reply {
  readonly result: readonly Property[] & { readonly objectId: string };
  readonly internalProperties?: readonly Property[];
}

const slotName = 'orrery.captured';
const slotCode = `globalThis[Symbol.for('${slotName}')]`;

function findInScopes(session: Session, name: string): string | undefined {
  const propertiesOf = (objectId: string | undefined): Reply =>
    ask(session, 'Runtime.getProperties', { objectId, ownProperties: true });
  const { objectId } = ask<Reply>(session, 'Runtime.evaluate', { expression: `${slotCode}.holder` }).result;
  const scopes = propertiesOf(objectId).internalProperties?.find((one) => one.name === '[[Scopes]]');
  for (const { value: scope } of propertiesOf(scopes?.value?.objectId).result) {
    if (scope?.objectId === undefined || scope.description === 'Global') continue;
    const found = propertiesOf(scope.objectId).result.find((one) => one.name === name);
    if (found !== undefined) return found.value?.objectId;
  }
  return undefined;
}

/** The function of a name that `holder` has in its closure. */
export function capturedBy<Found>(holder: unknown, name: string): Found {
  const slot: { holder: unknown; found?: Found } = { holder };
  const session = openSession();
  Reflect.set(globalThis, Symbol.for(slotName), slot);
  try {
    const objectId = findInScopes(session, name);
    if (objectId === undefined) throw new Error(`its library has no ${name}`);
    ask(session, 'Runtime.callFunctionOn', {
      objectId,
      functionDeclaration: `function () { ${slotCode}.found = this; }`,
    });
    return slot.found!;
  } finally {
    session.disconnect();
    Reflect.deleteProperty(globalThis, Symbol.for(slotName));
  }
}

interface Loaders {
  readonly binding: (name: string) => unknown;
  readonly module: (id: string) => unknown;
}

let loaders: Loaders | undefined;

function loadersOfNode(): Loaders {
  const holder: unknown = Reflect.get(process, '_linkedBinding');
  return (loaders ??= { binding: capturedBy(holder, 'internalBinding'), module: capturedBy(holder, 'requireBuiltin') });
}

/** A native binding of the real process. Only members that reach no machine and keep no state may be lent. */
export const realBinding = <Shape = Members>(name: string): Shape => loadersOfNode().binding(name) as Shape;

/** A module of the real process's library, also an internal one. */
export const realModule = <Shape = Members>(id: string): Shape => loadersOfNode().module(id) as Shape;

let sources: Readonly<Record<string, string>> | undefined;

/** The text of a module of Node's library. */
export function librarySource(id: string): string | undefined {
  sources ??= realBinding<{ natives: Record<string, string> }>('builtins').natives;
  return Object.hasOwn(sources, id) ? sources[id] : undefined;
}
