/**
 * The steps of a script as a scenario writes them: names in place of keys, and labels in place of proposals and jobs.
 */
import * as Schema from 'effect/Schema';
import { SectionRefused, type PrepareInput } from '../../../authoring/protocols/define.ts';
import { between, CountSchema, listOf, NodeIdSchema } from '../../../authoring/protocols/message-definitions.ts';
import { described, withDefault } from '../../../authoring/protocols/schemas/quantities.ts';
import { parseNodeId } from '../../../kernel/ids.ts';
import { editDistance } from '../../../kernel/text/misspelt.ts';
import { governedFields } from '../ledger/parameters.ts';
import { acceptedMax, changesMax, choices, councilMax, roundsMax, samplesMax } from '../ledger/transactions.ts';

export const stepsMax = 500;

const text = (pattern: RegExp, expected: string) => Schema.String.check(Schema.isPattern(pattern, { expected }));
const optional = <S extends Schema.Top>(schema: S, about: string) => described(Schema.optionalKey(schema), about);

const Name = text(/^[a-z][a-z0-9-]{0,47}$/u, 'a node id, or a word in lower case such as alice');
const Label = text(/^[a-z][a-z0-9-]{0,47}$/u, 'a word in lower case, such as raise-fee');
const Motion = Schema.Struct({
  title: described(
    withDefault(text(/^[ -~]{0,200}$/u, 'at most 200 printable ASCII characters'), ''),
    'What people read.',
  ),
  changes: described(Schema.Record(Schema.String, CountSchema), 'New values, by parameter of `ledger`.'),
});
const roundFields = {
  job: described(Label, 'The step that posted the job.'),
  round: described(between(1, roundsMax), 'Counts from 1.'),
};
const proposalLabel = described(Label, 'The step that made the proposal.');

const orderWords = {
  cancel: optional(Label, 'Cancels a queued proposal.'),
  schedule: optional(Motion, 'Queues changes without a vote.'),
  replace: optional(
    Schema.Struct({
      members: described(listOf(Name, councilMax), 'Their accounts.'),
      threshold: described(between(0, councilMax), 'How many must sign.'),
    }),
    'Sets a new council.',
  ),
  pause: optional(Schema.Literal(true), 'Pauses the chain. It needs `ledger.council.mayPause`.'),
  resume: optional(Schema.Literal(true), 'Ends the pause.'),
};

const actionWords = {
  transfer: optional(
    Schema.Struct({ to: described(Name, 'The payee.'), amount: described(CountSchema, 'Tokens.') }),
    'Pays an account.',
  ),
  stake: optional(CountSchema, 'Bonds so many tokens.'),
  unstake: optional(CountSchema, 'Unbonds so many tokens.'),
  register: optional(
    NodeIdSchema,
    'Stands for election with this validator node and its vote key. From `ledger.rules: 2` on, these replace those that the account has.',
  ),
  unjail: optional(Schema.Literal(true), 'Returns from jail.'),
  propose: optional(Motion, 'Opens a vote on changes.'),
  vote: optional(
    Schema.Struct({
      proposal: proposalLabel,
      choice: described(Schema.Literals(choices), 'An abstention counts for the quorum.'),
    }),
    'Votes with the stake of the account.',
  ),
  council: optional(
    Schema.Struct({
      signers: described(listOf(Name, councilMax), 'The accounts that sign the order.'),
      nonce: optional(CountSchema, 'The nonce of the council; by default the one that a proof shows.'),
      ...orderWords,
    }),
    'Sends one order of the council.',
  ),
  postJob: optional(
    Schema.Struct({
      model: described(Label, 'The first model.'),
      rounds: described(between(1, roundsMax), 'Rounds to pay for.'),
      reward: described(CountSchema, 'Tokens of each round.'),
      deadline: described(CountSchema, 'The height at which the job ends.'),
    }),
    'Posts a job. In a script, a model or an update is a word, and the chain gets its digest.',
  ),
  contribute: optional(
    Schema.Struct({
      ...roundFields,
      base: described(Label, 'The model that was trained.'),
      update: described(Label, 'The result.'),
      samples: described(between(1, samplesMax), 'Its weight in the pay.'),
    }),
    'Names an update.',
  ),
  closeRound: optional(
    Schema.Struct({
      ...roundFields,
      model: described(Label, 'The new model.'),
      accepted: described(listOf(Name, acceptedMax), 'The contributors.'),
    }),
    'Pays the accepted accounts.',
  ),
};

export const StepSchema = Schema.Struct({
  at: described(
    withDefault(CountSchema, 0),
    "The step is sent once this height is final, and the account's earlier steps have ended.",
  ),
  account: described(Name, 'The account that signs and pays.'),
  do: described(Schema.Struct(actionWords).annotate({ title: 'action' }), 'One action.'),
  label: optional(Label, 'Names the step, and the proposal or job that it makes.'),
  after: optional(Label, 'The step also waits until this one has ended.'),
  when: optional(
    Schema.Struct({
      proposal: proposalLabel,
      is: described(
        withDefault(Schema.Literals(['active', 'defeated', 'queued', 'cancelled', 'executed']), 'active'),
        'Its status.',
      ),
      blocksLeft: optional(CountSchema, 'The vote ends within so many blocks.'),
    }),
    'The step also waits until a proof shows this of a proposal.',
  ),
  refused: optional(
    text(/^[A-Za-z]{1,64}$/u, 'a reason such as insufficientFunds'),
    'The step expects a refusal with this reason.',
  ),
});

export type ScriptStep = typeof StepSchema.Type;
export type ScriptAction = ScriptStep['do'];
type Path = readonly string[];
type Makes = 'proposal' | 'job' | 'step';

/** The labels that a step uses, each with what it has to name and where it stands. */
export function labelsIn({
  do: { vote, council, contribute, closeRound },
  after,
  when,
}: ScriptStep): (readonly [string, Makes, Path])[] {
  const used: (readonly [string | undefined, Makes, Path])[] = [
    [after, 'step', ['after']],
    [when?.proposal, 'proposal', ['when', 'proposal']],
    [vote?.proposal, 'proposal', ['do', 'vote', 'proposal']],
    [council?.cancel, 'proposal', ['do', 'council', 'cancel']],
    [contribute?.job, 'job', ['do', 'contribute', 'job']],
    [closeRound?.job, 'job', ['do', 'closeRound', 'job']],
  ];
  return used.filter((one): one is readonly [string, Makes, Path] => one[0] !== undefined);
}

function refuse(path: Path, message: string): never {
  throw new SectionRefused(message, path);
}

function meant(wrong: string, known: readonly string[]): string {
  const near = known.find((one) => editDistance(wrong, one) <= 2);
  return near === undefined ? '' : ` (did you mean ${near}?)`;
}

function requireOne(path: Path, words: object, allowed: object): void {
  const given = Object.keys(allowed).filter((key) => key in words);
  if (given.length === 0) refuse(path, `needs one of ${Object.keys(allowed).join(', ')}`);
  if (given.length > 1) refuse(path, `has ${given.join(' and ')}: write one step for each`);
}

function checkAction(path: Path, { do: words, refused }: ScriptStep, counts: PrepareInput['counts']): void {
  const { propose, council, register } = words;
  requireOne(path, words, actionWords);
  if (council !== undefined) requireOne([...path, 'council'], council, orderWords);
  if (refused === 'chainPaused') {
    refuse(
      [...path.slice(0, -1), 'refused'],
      'a pause does not refuse a step, but holds it until its end: remove this',
    );
  }
  const node = register === undefined ? undefined : parseNodeId(register);
  if (register !== undefined && (node?.role !== 'validator' || node.index >= (counts['validator'] ?? 0))) {
    refuse([...path, 'register'], `${register} is no validator node of this scenario: name one, or add nodes`);
  }
  const changed = Object.keys((propose ?? council?.schedule)?.changes ?? {});
  const where = [...path, ...(propose === undefined ? ['council', 'schedule'] : ['propose']), 'changes'];
  if (changed.length > changesMax) {
    refuse(where, `has ${changed.length} changes, and ${changesMax} is the most: write two proposals`);
  }
  const unknown = changed.find((name) => !governedFields.has(name));
  if (unknown !== undefined && (refused === undefined || !/^[A-Za-z]{1,40}$/u.test(unknown))) {
    refuse([...where, unknown], `is no parameter of \`ledger\`${meant(unknown, [...governedFields.keys()])}`);
  }
}

function makesOf({ do: { propose, council, postJob }, refused }: ScriptStep): Makes {
  if (refused !== undefined) return 'step';
  if (propose !== undefined || council?.schedule !== undefined) return 'proposal';
  return postJob === undefined ? 'step' : 'job';
}

/** Throws `SectionRefused`. A step uses only earlier labels, so no steps wait for each other. */
export function checkScript(steps: readonly ScriptStep[], payers: number, counts: PrepareInput['counts']): void {
  const labels = new Map<string, Makes>();
  for (const [index, step] of steps.entries()) {
    const path = ['script', String(index)];
    const node = parseNodeId(step.account);
    if (
      node?.role === 'sponsor' ||
      node?.role === 'contributor' ||
      (node?.role === 'light-client' && node.index < payers)
    ) {
      refuse(
        [...path, 'account'],
        `${step.account} signs for this account itself, and two wallets would mix up its nonces: use another`,
      );
    }
    checkAction([...path, 'do'], step, counts);
    for (const [label, wanted, where] of labelsIn(step)) {
      const makes = labels.get(label);
      if (makes === undefined) {
        refuse([...path, ...where], `no earlier step has the label ${label}${meant(label, [...labels.keys()])}`);
      }
      if (wanted !== 'step' && makes !== wanted) {
        refuse([...path, ...where], `the step ${label} makes no ${wanted}: name one that does`);
      }
    }
    if (step.when?.blocksLeft !== undefined && step.when.is !== 'active') {
      refuse(
        [...path, 'when', 'blocksLeft'],
        `applies to an active proposal, not to one that is ${step.when.is}: remove one of the two`,
      );
    }
    if (step.label === undefined) continue;
    if (labels.has(step.label)) {
      refuse([...path, 'label'], `an earlier step has the label ${step.label}: choose another`);
    }
    labels.set(step.label, makesOf(step));
  }
}
