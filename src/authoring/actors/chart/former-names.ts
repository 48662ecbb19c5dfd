/** Keeps the former names of a built-in chart's guards and actions working after they were renamed. */
import type { AnyStateMachine } from 'xstate';

/** Maps each former name to the present one. */
type Renames = Readonly<Record<string, string>>;

/** The renamed guards and actions of one chart. */
export interface FormerNames {
  readonly guards: Renames;
  readonly actions: Renames;
}

type Implementations = Readonly<Record<string, unknown>>;

const namesByMachine = new WeakMap<AnyStateMachine, FormerNames>();

const presentName = (renames: Renames, name: string): string => (Object.hasOwn(renames, name) ? renames[name]! : name);

function underPresentNames(renames: Renames, given: Implementations = {}): Implementations {
  return Object.fromEntries(Object.entries(given).map(([name, value]) => [presentName(renames, name), value]));
}

/** The aliases are not enumerable, so that a program that wraps every implementation wraps each only once. */
function addAliases(implementations: Implementations, renames: Renames): void {
  for (const [former, name] of Object.entries(renames)) {
    Object.defineProperty(implementations, former, { value: implementations[name], configurable: true });
  }
}

/**
 * Changes a machine so that `provide` and `implementations` also know the former names, and returns it. Without this,
 * xstate would silently ignore an action that a program provides under its former name.
 */
export function acceptFormerNames<Machine extends AnyStateMachine>(machine: Machine, names: FormerNames): Machine {
  const provide = machine.provide.bind(machine) as (given: object) => AnyStateMachine;
  addAliases(machine.implementations.guards, names.guards);
  addAliases(machine.implementations.actions, names.actions);
  namesByMachine.set(machine, names);
  return Object.assign(machine, {
    provide(given: { readonly guards?: Implementations; readonly actions?: Implementations }): AnyStateMachine {
      const guards = underPresentNames(names.guards, given.guards);
      const actions = underPresentNames(names.actions, given.actions);
      return acceptFormerNames(provide({ ...given, guards, actions }), names);
    },
  });
}

/** The present name of a machine's guard. A name that was never changed is returned as it is. */
export const presentGuardName = (machine: AnyStateMachine, name: string): string =>
  presentName(namesByMachine.get(machine)?.guards ?? {}, name);
