/**
 * The voting rules of Simplex (src/protocols/chain/simplex/rules.ts), for three honest validators and a Byzantine one.
 *
 *     orrery check examples/simplex.ts
 *     orrery check examples/simplex.ts --symmetry --set views=3
 *     orrery check examples/simplex.ts --set plant=nullifies-after-finalizing
 *
 * The network is one of echoes: what was voted may be heard at any time, again, or never. The Byzantine validator has
 * signed every ballot, so a certificate exists as soon as enough honest validators have voted for it. As a leader it
 * proposes either of two blocks on any earlier view, to each validator separately. By default it leads every view. That
 * includes all that an honest leader can do, and makes the honest validators interchangeable.
 *
 * With `states=whole`, a state holds the memory of each validator. With `states=votes`, it holds only their votes, and
 * a validator may cast a vote if some run of the rules, on the certificates that exist now, casts its earlier votes and
 * then this one. Certificates never vanish, so this allows every run of the whole model, in far fewer states.
 *
 * Left out: time, signatures, the contents of blocks, unequal power and the end of an epoch. Scenarios cover those.
 */
import { defineModel } from '../../../checker/model-file.ts';
import type { Model, Symmetry } from '../../../checker/model.ts';
import { leaderOf, quorumOf } from '../../../protocols/chain/simplex/votes.ts';
import { ballots, ballotsIn, ballotWords, has, viewsMax } from './simplex/ballots.ts';
import { propertiesOf } from './simplex/properties.ts';
import { nextVotesOf, plants, Validators, type Move, type Plant } from './simplex/validators.ts';

/** For each honest validator, the set of its votes; or, of whole states, its number in `Validators`. */
type State = readonly number[];
type Action = { readonly who: number; readonly move: Move };

const honest = [0, 1, 2];
const four = {
  epoch: 0,
  leaders: [],
  members: [...honest, 3].map((index) => ({ account: '', node: `${index}`, key: '', power: 1 })),
};

const symmetry: Symmetry<State> = {
  nodes: honest.length,
  groups: [honest],
  renamed: (state, { newNumberOf }) => honest.map((who) => state[newNumberOf.indexOf(who)]!),
  look: (state, who) => state[who]!,
  lookIsAll: true,
};

export const model = defineModel({
  name: 'simplex',
  about: 'Three honest validators and a Byzantine one vote on blocks by the rules of Simplex.',
  parameters: {
    views: {
      about: 'how many views there are; three with restarts or a plant may need more than 4 GB',
      default: 2,
      min: 2,
      max: viewsMax,
    },
    byzantineLeads: {
      about: 'the view of four in turn that the Byzantine validator leads; 0: it leads all',
      default: 0,
      min: 0,
      max: 4,
    },
    restarts: {
      about: 'whether validators restart, any number of times, and keep only their own votes',
      default: false,
    },
    states: { about: 'what a state holds of each validator', default: 'votes', oneOf: ['votes', 'whole'] },
    plant: { about: 'a bug in the honest validators', default: 'none', oneOf: plants },
  },
  build: ({ states, plant, ...others }) => simplex({ ...others, isWhole: states === 'whole', plant: plant as Plant }),
});

type Bounds = { views: number; byzantineLeads: number; restarts: boolean; isWhole: boolean; plant: Plant };

function simplex({
  views,
  byzantineLeads,
  restarts,
  isWhole,
  plant,
}: Bounds): Omit<Model<State, Action>, 'name' | 'about'> {
  const validators = new Validators(views, restarts, plant);
  const castBy = (state: State, who: number): number => (isWhole ? validators.at(state[who]!).cast : state[who]!);
  const movesOf = isWhole ? (one: number) => validators.movesOf(one) : nextVotesOf(validators);
  const honestNeeded = quorumOf(four) - 1 - (plant === 'small-quorum' ? 1 : 0);
  const votedByAtLeast = (state: State, count: number): number => {
    const a = castBy(state, 0);
    const b = castBy(state, 1);
    const c = castBy(state, 2);
    return count === 1 ? a | b | c : count === 2 ? (a & b) | (a & c) | (b & c) : a & b & c;
  };
  const certifiedIn = (state: State): number => votedByAtLeast(state, honestNeeded);

  function isProposed(state: State, who: number, { ballot, isItsChoice }: Move): boolean {
    const { view, digest } = ballots[ballot]!;
    const leader = byzantineLeads === 0 ? 3 : (leaderOf(four, view) + 4 - byzantineLeads) % 4;
    // The names of blocks mean nothing, so the first one that gets a vote is called a.
    if (leader === 3) return digest === 'a' || has(votedByAtLeast(state, 1), ballot - 1);
    return leader === who ? isItsChoice && digest === 'a' : has(castBy(state, leader), ballot);
  }

  return {
    init: () => [honest.map(() => 0)],
    actions(state) {
      const certified = certifiedIn(state);
      const actions = [] as Action[];
      for (const who of honest) {
        for (const move of movesOf(state[who]!, certified)) {
          const isPossible =
            move.on === 'certificate'
              ? has(certified, move.ballot)
              : move.on === 'itself' || isProposed(state, who, move);
          if (isPossible) actions.push({ who, move });
        }
      }
      return actions;
    },
    next: (state, { who, move }) => state.with(who, move.after),
    properties: propertiesOf(views, certifiedIn),
    fingerprint(state, words) {
      for (const one of state) words.word(one);
    },
    restore: (words) => honest.map(() => words.word()),
    ...(byzantineLeads === 0 ? { symmetry } : {}),
    actionText: ({ who, move }) => `validator ${who} ${move.words}`,
    describe: (state) =>
      Object.fromEntries(
        state.map((one, who) => {
          const votes = ballotsIn(castBy(state, who)).map(ballotWords).join('; ') || 'no votes';
          return [`validator ${who}`, isWhole ? `in view ${validators.at(one).voter.view}: ${votes}` : votes];
        }),
      ),
  };
}
