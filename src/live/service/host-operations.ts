/** Operations of the control API that a node's process answers itself, without its actor. */
import type { OperationDefinitions } from '../../actors/define.ts';
import type { Value } from '../../kernel/codec.ts';
import type { ResultOf } from '../client/control-client.ts';
import type { ServedOperations } from '../node/control/operation-requests.ts';

/** A handler declines with a word for programs, and a message that says what to do. */
export class OperationDeclined extends Error {
  static override readonly name = 'OperationDeclined';
  override readonly name = 'OperationDeclined';
  readonly declined: string;

  constructor(declined: string, message: string) {
    super(message);
    this.declined = declined;
  }
}

type Handlers<Definitions extends OperationDefinitions> = {
  readonly [Name in keyof Definitions]: (
    input: Definitions[Name]['input']['Type'],
  ) => ResultOf<Definitions[Name]> | Promise<ResultOf<Definitions[Name]>>;
};

export function hostOperations<Definitions extends OperationDefinitions>(
  definitions: Definitions,
  handlers: Handlers<Definitions>,
): ServedOperations {
  return {
    definitions,
    async operate(name, input) {
      try {
        return { result: (await handlers[name]!(input)) as Value };
      } catch (error) {
        if (!(error instanceof OperationDeclined)) throw error;
        return { declined: error.declined, message: error.message };
      }
    },
  };
}

/** Serves several sets of operations as one. Of two operations with one name, the later counts. */
export function joinOperations(sets: readonly ServedOperations[]): ServedOperations | undefined {
  if (sets.length <= 1) return sets[0];
  return {
    definitions: Object.fromEntries(sets.flatMap(({ definitions }) => Object.entries(definitions))),
    takesLarge: sets.some(({ takesLarge }) => takesLarge === true),
    operate: (name, input, signal) =>
      sets.findLast(({ definitions }) => Object.hasOwn(definitions, name))!.operate(name, input, signal),
  };
}
