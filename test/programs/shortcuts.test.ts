/** The shortcuts through the start of Node's library change nothing of it. */
import { expect, test } from 'vitest';
import { librarySource, realModule } from '../../src/programs/runtime/internals.ts';
import { withLateErrors } from '../../src/programs/runtime/late-errors.ts';
import { PrimordialsMaker } from '../../src/programs/runtime/primordials.ts';
import { Realm } from '../../src/programs/runtime/realm.ts';

const maker = new PrimordialsMaker();
const source = librarySource('internal/per_context/primordials')!;

/** What a primordial is, and what it does with a few arguments. */
function behaviourOf(name: string, value: unknown, { global }: Realm): unknown {
  if (typeof value !== 'function') return typeof value === 'object' ? 'object' : String(value);
  const hasEffects = /^(?:Promise|DatePrototypeConstructor)/u.test(name);
  if (hasEffects || !value.name.startsWith('bound ')) return [value.name, value.length];
  const receivers = ['a,b', new global.Array(3, 1), new global.Map([[1, 2]]), new global.Uint8Array(2), /a/gu];
  return receivers.map((receiver) => {
    try {
      return String(value(receiver, [1]));
    } catch (error) {
      return (error as Error).message;
    }
  });
}

function primordialsOf(isDirect: boolean): Record<string, unknown> {
  const realm = new Realm(() => Buffer.prototype);
  const run = realm.compile(source, ['primordials', 'Reflect'], 'primordials');
  const direct = {};
  if (isDirect) run(direct, realm.global.Reflect);
  const made: Record<string, unknown> = isDirect ? direct : maker.make(realm, run);
  return Object.fromEntries(
    Object.getOwnPropertyNames(made).map((name) => [name, behaviourOf(name, made[name], realm)]),
  );
}

test("recorded and replayed primordials are those of Node's script", () => {
  const direct = primordialsOf(true);
  expect(Object.keys(direct).length).toBeGreaterThan(800);
  expect(primordialsOf(false)).toEqual(direct);
  expect(primordialsOf(false)).toEqual(direct);
});

test('every error code of Node has its class when it is looked up', () => {
  const text = librarySource('internal/errors')!;
  const realm = new Realm(() => Buffer.prototype);
  const primordials = maker.make(realm, realm.compile(source, ['primordials', 'Reflect'], 'primordials'));
  const module = { exports: {} as { codes: Record<string, unknown> } };
  const binding = () => ({ privateSymbols: {} });
  const run = realm.compile(
    withLateErrors(text),
    ['module', 'require', 'process', 'internalBinding', 'primordials'],
    'errors',
  );
  run(module, realModule, process, binding, primordials);
  const codes = Object.keys(realModule<{ codes: object }>('internal/errors').codes);
  expect(Object.keys(module.exports.codes)).toEqual([]);
  expect(codes.filter((code) => typeof module.exports.codes[code] !== 'function')).toEqual([]);
  expect(withLateErrors(text).split('\n')).toHaveLength(text.split('\n').length);
});
