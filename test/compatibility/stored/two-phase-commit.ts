/**
 * Two-phase commit: some databases commit a transaction together, or none of them does.
 *
 * A coordinator waits until every resource manager has said that it is prepared, and then tells all of
 * them to commit; at any time before, it may tell them to abort instead. A manager that has not said
 * so yet may abort by itself. Messages are never lost for good, only late: what was sent stays sent,
 * and may be read at any time, more than once.
 *
 *     orrery check examples/two-phase-commit.ts --set managers=5
 *     orrery check examples/two-phase-commit.ts --set managers=7 --symmetry
 *     orrery run examples/two-phase-commit.ts --seed 7
 *     orrery ui examples/two-phase-commit.ts
 *
 * After Gray and Lamport, "Consensus on Transaction Commit" (ACM TODS 31(1), 2006), §3 and its TLA+
 * appendix. Stateright's example of the same name explores the same states: 288 for three managers,
 * 8,832 for five. No promise is made here that a decision ever falls: without the coordinator nobody
 * decides anything, and that is what the protocol is known for.
 */
import { defineModel } from 'orrery/checker';
import type { ActionGroup, Model, ModelProperty, Reduction, Symmetry } from 'orrery/checker';

/** How far a manager is. Once it is prepared, the decision is no longer its own. */
const stages = ['working', 'prepared', 'committed', 'aborted'] as const;
const [working, prepared, committed, aborted] = [0, 1, 2, 3] as const;

/** What the coordinator has decided. */
const decisions = ['undecided', 'commit', 'abort'] as const;
const [undecided, commit, abort] = [0, 1, 2] as const;

/** Sets of managers are bits: bit m stands for manager m. */
interface State {
  readonly stageOf: readonly number[];
  readonly decision: number;
  /** Managers who have sent "I am prepared". The message stays on its way for ever. */
  readonly saidPrepared: number;
  /** Managers of whom the coordinator has read it. */
  readonly heardPrepared: number;
}

type Action =
  | { readonly what: 'decide to commit' | 'decide to abort' }
  | {
      readonly what: 'hear' | 'prepare' | 'abort by itself' | 'obey commit' | 'obey abort';
      readonly manager: number;
    };

export default defineModel({
  name: 'two-phase-commit',
  about: 'A coordinator and its resource managers commit a transaction together, or none of them does.',
  parameters: { managers: { about: 'how many resource managers there are', default: 3, min: 1, max: 12 } },
  build: ({ managers }) => twoPhaseCommit(managers),
});

function twoPhaseCommit(managers: number): Omit<Model<State, Action>, 'name' | 'about'> {
  return {
    init: () => {
      const stageOf = numbered(managers).map(() => working);
      return [{ stageOf, decision: undecided, saidPrepared: 0, heardPrepared: 0 }];
    },
    actions: whatMayHappen(managers),
    next: afterwards,
    properties: promises(managers),
    fingerprint: ({ stageOf, decision, saidPrepared, heardPrepared }, words) => {
      let packed = decision;
      for (let manager = 0; manager < managers; manager += 1) packed = (packed << 2) | stageOf[manager]!;
      words.word(packed);
      words.word((saidPrepared << managers) | heardPrepared);
    },
    symmetry: interchangeable(managers),
    reduction: whatDependsOnWhat(managers),
    actionText: (action) => {
      if (!('manager' in action)) return `the coordinator: ${action.what}`;
      if (action.what === 'hear') return `the coordinator: hear that manager ${action.manager} is prepared`;
      return `manager ${action.manager}: ${action.what}`;
    },
    describe: ({ stageOf, decision, saidPrepared, heardPrepared }) => ({
      'the coordinator': decisions[decision]!,
      'said that they are prepared': membersOf(saidPrepared),
      'heard of by the coordinator': membersOf(heardPrepared),
      ...Object.fromEntries(stageOf.map((stage, manager) => [`manager ${manager}`, stages[stage]!])),
    }),
  };
}

function whatMayHappen(managers: number): (state: State) => readonly Action[] {
  const all = 2 ** managers - 1;
  const decideToCommit: Action = { what: 'decide to commit' };
  const decideToAbort: Action = { what: 'decide to abort' };
  // Actions are values that nobody changes, so each is made once.
  const ofEach = numbered(managers).map((manager): Readonly<Record<string, Action>> => ({
    hear: { what: 'hear', manager },
    prepare: { what: 'prepare', manager },
    abortByItself: { what: 'abort by itself', manager },
    obeyCommit: { what: 'obey commit', manager },
    obeyAbort: { what: 'obey abort', manager },
  }));
  return (state) => {
    const possible: Action[] = [];
    const isUndecided = state.decision === undecided;
    if (isUndecided && state.heardPrepared === all) possible.push(decideToCommit);
    if (isUndecided) possible.push(decideToAbort);
    for (let manager = 0; manager < managers; manager += 1) {
      const { hear, prepare, abortByItself, obeyCommit, obeyAbort } = ofEach[manager]!;
      if (isUndecided && (state.saidPrepared & (1 << manager)) !== 0) possible.push(hear!);
      if (state.stageOf[manager] === working) possible.push(prepare!, abortByItself!);
      if (state.decision === commit) possible.push(obeyCommit!);
      if (state.decision === abort) possible.push(obeyAbort!);
    }
    return possible;
  };
}

function afterwards({ stageOf, decision, saidPrepared, heardPrepared }: State, action: Action): State {
  switch (action.what) {
    case 'decide to commit':
      return { stageOf, decision: commit, saidPrepared, heardPrepared };
    case 'decide to abort':
      return { stageOf, decision: abort, saidPrepared, heardPrepared };
    case 'hear':
      return { stageOf, decision, saidPrepared, heardPrepared: heardPrepared | (1 << action.manager) };
    case 'prepare': {
      const said = saidPrepared | (1 << action.manager);
      return { stageOf: withStage(stageOf, action.manager, prepared), decision, saidPrepared: said, heardPrepared };
    }
    case 'obey commit':
      return { stageOf: withStage(stageOf, action.manager, committed), decision, saidPrepared, heardPrepared };
    case 'abort by itself':
    case 'obey abort':
      return { stageOf: withStage(stageOf, action.manager, aborted), decision, saidPrepared, heardPrepared };
  }
}

/** What is promised; `awaits` says for the reduction whose step it takes before a promise can change its mind. */
function promises(managers: number): readonly ModelProperty<State>[] {
  return [
    {
      name: 'no manager commits what another aborts',
      kind: 'always',
      holds: ({ stageOf }) => !(stageOf.includes(aborted) && stageOf.includes(committed)),
      because: ({ stageOf }) =>
        `manager ${stageOf.indexOf(committed)} committed and manager ${stageOf.indexOf(aborted)} aborted`,
      awaits: ({ stageOf }) => {
        const missing = stageOf.includes(committed) ? 'aborts' : 'commits';
        return numbered(managers).map((manager) => `${missing} ${manager}`);
      },
    },
    {
      name: 'all managers commit',
      kind: 'sometimes',
      holds: ({ stageOf }) => stageOf.every((stage) => stage === committed),
      awaits: ({ stageOf }) => [`commits ${stageOf.findIndex((stage) => stage !== committed)}`],
    },
    {
      name: 'all managers abort',
      kind: 'sometimes',
      holds: ({ stageOf }) => stageOf.every((stage) => stage === aborted),
      awaits: ({ stageOf }) => [`aborts ${stageOf.findIndex((stage) => stage !== aborted)}`],
    },
  ];
}

function numbered(managers: number): readonly number[] {
  return Array.from({ length: managers }, (_, manager) => manager);
}

function withStage(stageOf: readonly number[], manager: number, stage: number): readonly number[] {
  const changed = stageOf.slice();
  changed[manager] = stage;
  return changed;
}

/**
 * Managers differ by their numbers alone, and everything that a state says of one of them is its stage
 * and two bits: in the order of these, nothing is left to choose.
 */
function interchangeable(managers: number): Symmetry<State> {
  const moved = (bits: number, newNumberOf: readonly number[]): number => {
    let result = 0;
    for (let manager = 0; manager < managers; manager += 1) {
      if ((bits & (1 << manager)) !== 0) result |= 1 << newNumberOf[manager]!;
    }
    return result;
  };
  return {
    nodes: managers,
    groups: [numbered(managers)],
    renamed: ({ stageOf, decision, saidPrepared, heardPrepared }, { newNumberOf }) => {
      const renamedStages = stageOf.slice();
      for (let manager = 0; manager < managers; manager += 1) renamedStages[newNumberOf[manager]!] = stageOf[manager]!;
      return {
        stageOf: renamedStages,
        decision,
        saidPrepared: moved(saidPrepared, newNumberOf),
        heardPrepared: moved(heardPrepared, newNumberOf),
      };
    },
    look: ({ stageOf, saidPrepared, heardPrepared }, manager) =>
      stageOf[manager]! * 4 + ((saidPrepared >> manager) & 1) * 2 + ((heardPrepared >> manager) & 1),
    lookIsAll: true,
  };
}

/**
 * What each kind of action depends on and changes. That a manager is prepared, commits or aborts are
 * three variables beside its stage, so that promises and other actions can say which of them they await.
 */
function whatDependsOnWhat(managers: number): Reduction<State, Action> {
  const groups: ActionGroup[] = [
    { name: 'decide to commit', reads: ['heard'], writes: ['decision', 'commit'] },
    { name: 'decide to abort', reads: [], writes: ['decision', 'abort'] },
  ];
  for (let manager = 0; manager < managers; manager += 1) {
    const stage = `stage ${manager}`;
    groups.push(
      { name: `hear ${manager}`, reads: ['decision'], writes: [`heard ${manager}`], adds: ['heard'] },
      { name: `prepare ${manager}`, reads: [stage], writes: [stage, `said ${manager}`] },
      { name: `abort ${manager}`, reads: [stage], writes: [stage, `aborts ${manager}`] },
      { name: `obey commit ${manager}`, reads: [], writes: [stage, `commits ${manager}`] },
      { name: `obey abort ${manager}`, reads: [], writes: [stage, `aborts ${manager}`] },
    );
  }
  const kinds = { hear: 0, prepare: 1, 'abort by itself': 2, 'obey commit': 3, 'obey abort': 4 };
  return {
    groups,
    groupOf: (action) =>
      'manager' in action ? 2 + action.manager * 5 + kinds[action.what] : Number(action.what === 'decide to abort'),
    awaits: ({ decision, saidPrepared, heardPrepared }, group) => {
      if (decision !== undecided) return [];
      if (group === 0) {
        const unheard = numbered(managers).find((manager) => (heardPrepared & (1 << manager)) === 0);
        return unheard === undefined ? [] : [`heard ${unheard}`];
      }
      const manager = Math.floor((group - 2) / 5);
      const kind = (group - 2) % 5;
      if (kind === kinds.hear) return (saidPrepared & (1 << manager)) === 0 ? [`said ${manager}`] : [];
      if (kind === kinds['obey commit']) return ['commit'];
      return kind === kinds['obey abort'] ? ['abort'] : [];
    },
  };
}

function membersOf(set: number): string {
  const members = numbered(32).filter((manager) => (set & (1 << manager)) !== 0);
  return members.length === 0 ? 'nobody' : members.join(', ');
}
