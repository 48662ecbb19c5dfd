/**
 * An intruder that is the network: it withholds every frame, and follows a script. `orrery check` writes its attacks in
 * this form.
 */
import * as Schema from 'effect/Schema';
import { described } from '../../authoring/protocols/schemas/quantities.ts';
import { RecipeFailed, checkRecipe, parseRecipe } from '../../crypto/recipes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { sealedKind } from '../../kernel/vault.ts';
import { defineFault, type FaultReader } from '../define.ts';
import { ScriptedIntruder, type IntruderStep } from '../scripted-intruder.ts';

export interface IntrudeEffect {
  readonly kind: 'intrude';
  readonly steps: readonly IntruderStep[];
}

const stepsMax = 10_000;
const text = (about: string) => described(Schema.optionalKey(Schema.String), about);

const StepSchema = Schema.Struct({
  hear: text('Waits for the next frame of this kind between two nodes.'),
  pass: text('Delivers the heard message of this name.'),
  send: text('Delivers a new message of this kind.'),
  let: text('Names a value.'),
  leak: text('The node whose static key the intruder gets.'),
  learn: text('A recipe for a value that a node has marked as secret.'),
  from: text('The sender, or the node that the intruder poses as.'),
  to: text('The receiver.'),
  as: text('A name for the heard message.'),
  be: text('The recipe of the named value, such as `hash(SHA256, hello.key)`.'),
  with: described(
    Schema.optionalKey(
      Schema.Record(Schema.String, Schema.Union([Schema.String, Schema.Struct({ value: Schema.Unknown })])),
    ),
    'The fields of the new message: each a recipe, or `{ value: … }`.',
  ),
});

type StepWords = typeof StepSchema.Type;

const forms = [
  ['hear', 'from', 'to', 'as'],
  ['pass', 'from', 'to'],
  ['send', 'from', 'to', 'with'],
  ['let', 'be'],
  ['leak'],
  ['learn'],
];

export const intrude = defineFault({
  name: 'intrude',
  schema: () =>
    Schema.Array(StepSchema).check(Schema.isMinLength(1), Schema.isMaxLength(stepsMax)).annotate({
      description: 'An intruder takes the place of the network, and takes these steps with real cryptography.',
    }),
  read: (steps, reader) => {
    const known: Known = { names: new Set(), heard: new Set(), leaked: new Set() };
    for (const [index, step] of steps.entries()) checkStep(step, index, known, reader);
    return { steps: steps as readonly IntruderStep[] };
  },
  write: ({ steps }: IntrudeEffect) => steps,
  concerns: [],
  names: ({ steps }) => [
    ...new Set(steps.flatMap((step) => ('leak' in step ? [step.leak] : 'to' in step ? [step.from, step.to] : []))),
  ],
  lasts: 'none',
  fromStart: true,
  attacker: ({ steps }, world) => new ScriptedIntruder(steps, world),
  tell: () => 'an intruder takes the place of the network',
  nameFor: () => 'intruder',
  liveRefusal: () => 'an intruder exists only in the simulator',
});

/** What the steps so far have given the intruder. */
type Known = Readonly<Record<'names' | 'heard' | 'leaked', Set<string>>>;

function checkStep(step: StepWords, index: number, known: Known, reader: FaultReader): void {
  const { report } = reader;
  if (!forms.some((form) => form.length === Object.keys(step).length && form.every((key) => key in step))) {
    report([index], `expected one of ${forms.map((form) => `{ ${form.join(', ')} }`).join(', ')}`);
    return;
  }
  for (const [key, value] of Object.entries(step) as [string, string][]) {
    if (key === 'from' || key === 'to' || key === 'leak') reader.select({ id: value }, [index, key]);
    if ((key === 'hear' || key === 'send') && value !== sealedKind) reader.transportsOf([value], [index, key]);
    if (key === 'be' || key === 'learn') checkRecipeAt(value, [index, key], known, reader);
    if (key === 'pass' && !known.heard.has(value)) {
      report([index, key], `no earlier step hears a message as "${value}"`);
    }
  }
  for (const [field, value] of Object.entries(step.with ?? {})) {
    if (typeof value === 'string') checkRecipeAt(value, [index, 'with', field], known, reader);
  }
  if (step.leak !== undefined) known.leaked.add(step.leak);
  if (step.as !== undefined) known.heard.add(step.as);
  const name = step.as ?? step.let;
  if (name === undefined) return;
  if (!/^[A-Za-z][\w-]*$/u.test(name)) {
    report([index], `"${name}" is not a name: begin with a letter, and use letters, digits and hyphens`);
  }
  if (known.names.has(name)) report([index], `an earlier step has the name "${name}": choose another`);
  known.names.add(name);
}

function checkRecipeAt(
  recipe: string,
  keys: readonly (string | number)[],
  { names, leaked }: Known,
  reader: FaultReader,
): void {
  try {
    checkRecipe(parseRecipe(recipe), names, (id: NodeId, call) => {
      reader.select({ id }, keys);
      if (call === 'secretKeyOf' && !leaked.has(id)) {
        reader.report(keys, `the key of ${id} has not leaked: put { leak: ${id} } before`);
      }
    });
  } catch (error) {
    if (!(error instanceof RecipeFailed)) throw error;
    reader.report(keys, error.message);
  }
}
