/**
 * Servers divide a model by the real planner, src/protocols/inference/placement/plans.ts. One may join late, and one
 * may die.
 *
 * Each server acts on the last offer that it heard from each other one, however old. A link holds the sender's latest
 * offer. `rules=petals` plants the rule of Petals, by which two servers move to the same gap and back for ever (its
 * issue 389).
 */
import { defineModel } from '../../../checker/model-file.ts';
import { makeNodeId } from '../../../kernel/ids.ts';
import type { Plan } from '../../../protocols/inference/placement/messages.ts';
import { nextPlan, plannedSpan, planText } from '../../../protocols/inference/placement/plans.ts';
import { includes, layersOf, type Span } from '../../../protocols/inference/placement/spans.ts';
import { spanWords } from '../../../protocols/inference/placement/words.ts';

/** `heard` has the last plan of each other server, or null for one that it takes for absent. */
type Server = {
  readonly life: 'unborn' | 'alive' | 'dead';
  readonly plan: Plan;
  readonly heard: readonly (Plan | null)[];
};
type World = { readonly servers: readonly Server[]; readonly deaths: number };
type Action =
  | { readonly server: number; readonly what: 'joins' | 'dies' | 'moves' }
  | { readonly server: number; readonly what: 'hears'; readonly from: number };
type Sizes = { readonly layers: number; readonly holds: number; readonly replicas: number };
/** The plan that a server would take next. */
type Rule = (sizes: Sizes, self: number, server: Server) => Plan;

const nameOf = (index: number): string => makeNodeId('server', index);

const orrery: Rule = ({ layers, holds, replicas }, self, { plan, heard }) => {
  const sums = Array.from({ length: layers + 1 }, (_, count) => count);
  const members = [...heard.keys()]
    .filter((index) => index === self || heard[index] !== null)
    .map((index) => ({
      server: nameOf(index),
      memoryBytes: holds,
      flopsPerSecond: 1,
      bitsPerSecond: 1,
      roundTripUs: 0,
      fixed: null,
      isReliable: true,
      isMetered: false,
      serving: plannedSpan(heard[index] ?? plan, nameOf(index)),
    }));
  const costs = { count: layers, memoryBytes: sums, flops: sums, rowBytes: 0 };
  return nextPlan({ costs, members, replicas, margin: 0.25 }, [plan, ...heard.filter((one) => one !== null)]).plan;
};

/**
 * After Petals' block selection, for servers of equal speed: a server goes to the window with the least throughput if
 * that raises the throughput of the worst layer. Its plan holds only its own span.
 */
const petals: Rule = ({ layers, holds }, self, { plan, heard }) => {
  const others = heard.flatMap((one) => one ?? []);
  const holders = (spans: readonly Span[], window: Span): number[] =>
    layersOf(window)
      .map((layer) => spans.filter((span) => includes(span, layer)).length)
      .sort((a, b) => a - b);
  const windows = Array.from({ length: layers - holds + 1 }, (_, from) => ({
    server: nameOf(self),
    from,
    to: from + holds,
  }));
  const best = windows.reduce((least, one) =>
    holders(others, one).join() < holders(others, least).join() ? one : least,
  );
  const worst = (own: Plan): number => holders([...others, ...own], { from: 0, to: layers })[0]!;
  return plan.length === 0 || worst([best]) > worst(plan) ? [best] : plan;
};

const offerOf = ({ life, plan }: Server): Plan | null => (life === 'alive' ? plan : null);
const textOf = (plan: Plan | null): string | null => (plan === null ? null : planText(plan));

function actionsOf({ servers, deaths }: World, decide: (self: number, server: Server) => Plan): Action[] {
  return servers.flatMap((one, server): Action[] => {
    if (one.life !== 'alive') return one.life === 'unborn' ? [{ server, what: 'joins' }] : [];
    const news = [...servers.keys()].filter(
      (from) => from !== server && textOf(one.heard[from]!) !== textOf(offerOf(servers[from]!)),
    );
    return [
      ...news.map((from) => ({ server, what: 'hears' as const, from })),
      ...(planText(decide(server, one)) === planText(one.plan) ? [] : [{ server, what: 'moves' as const }]),
      ...(deaths > 0 ? [{ server, what: 'dies' as const }] : []),
    ];
  });
}

function after({ servers, deaths }: World, action: Action, decide: (self: number, server: Server) => Plan): World {
  const one = servers[action.server]!;
  const changed = (changes: Partial<Server>): World => ({
    servers: servers.with(action.server, { ...one, ...changes }),
    deaths,
  });
  if (action.what === 'hears') return changed({ heard: one.heard.with(action.from, offerOf(servers[action.from]!)) });
  if (action.what === 'moves') return changed({ plan: decide(action.server, one) });
  return action.what === 'joins'
    ? changed({ life: 'alive' })
    : { ...changed({ life: 'dead', plan: [], heard: [] }), deaths: deaths - 1 };
}

function firstWorld(count: number, newcomers: number, deaths: number): World {
  const isThere = (index: number): boolean => index < count - newcomers;
  const indices = [...Array.from({ length: count }).keys()];
  const serverOf = (self: number): Server => ({
    life: isThere(self) ? 'alive' : 'unborn',
    plan: [],
    heard: indices.map((other) => (other !== self && isThere(self) && isThere(other) ? [] : null)),
  });
  return { servers: indices.map(serverOf), deaths };
}

const spansOf = ({ servers }: World): (Span | null)[] =>
  servers.map(({ plan }, index) => plannedSpan(plan, nameOf(index)));

export const model = defineModel({
  name: 'placement',
  about: 'Servers divide the layers of a model, and never take turns rebalancing for ever.',
  parameters: {
    servers: { about: 'the servers', default: 3, min: 2, max: 4 },
    newcomers: { about: 'how many of them join later', default: 0, min: 0, max: 2 },
    deaths: { about: 'how many of them die', default: 1, min: 0, max: 1 },
    layers: { about: 'the layers of the model', default: 4, min: 2, max: 9 },
    holds: { about: 'the layers that one server can hold', default: 2, min: 1, max: 9 },
    replicas: { about: 'the holders that each layer should have', default: 2, min: 1, max: 3 },
    rules: {
      about: 'the rules of Orrery, or the planted one of Petals',
      default: 'orrery',
      oneOf: ['orrery', 'petals'],
    },
  },
  build: ({ servers, newcomers, deaths, layers, holds, replicas, rules }) => {
    const sizes = { layers, holds: Math.min(holds, layers), replicas };
    const rule = rules === 'orrery' ? orrery : petals;
    const decisions = new Map<string, Plan>();
    const decide = (self: number, server: Server): Plan => {
      const key = JSON.stringify([self, server]);
      if (!decisions.has(key)) decisions.set(key, rule(sizes, self, server));
      return decisions.get(key)!;
    };
    const isAtRest = (world: World): boolean => actionsOf(world, decide).length === 0;
    const isCovered = (world: World): boolean =>
      layersOf({ from: 0, to: layers }).every((layer) => spansOf(world).some((span) => includes(span, layer)));
    return {
      init: () => [firstWorld(servers, newcomers, deaths)],
      actions: (world: World) => actionsOf(world, decide),
      next: (world: World, action: Action) => after(world, action, decide),
      properties: [
        { name: 'the servers come to rest', kind: 'eventually', holds: isAtRest },
        {
          name: 'at rest every layer has a holder, if the memory suffices',
          kind: 'always',
          holds: (world: World) => (servers - deaths) * holds < layers || isCovered(world) || !isAtRest(world),
        },
        {
          name: 'two servers have a move at the same time',
          kind: 'sometimes',
          holds: (world: World) => actionsOf(world, decide).filter(({ what }) => what === 'moves').length > 1,
        },
      ],
      actionText: (action: Action) =>
        `${nameOf(action.server)} ${action.what === 'hears' ? `hears of ${nameOf(action.from)}` : action.what}`,
      describe: (world: World) =>
        Object.fromEntries(
          world.servers.map(({ life }, index) => [
            nameOf(index),
            life === 'alive' ? spanWords(spansOf(world)[index]!) : life,
          ]),
        ),
    };
  },
});
