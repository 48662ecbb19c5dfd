/**
 * The schema of a whole scenario file, for the roles of a registry.
 *
 * In this folder, the *words* of a scenario or of a key are its values as a file states them, before they are resolved.
 * A type `XWords` has that form, and a function `xWordsOf` converts resolved values back into it.
 *
 * Decoding checks every key and every unit, and resolve.ts decides what the values mean together. The same schema
 * encodes a resolved scenario, and generates the JSON Schema for editors, so there is only one list of keys.
 */
import * as Schema from 'effect/Schema';
import { DurationUs, DurationUsOrOff, Share, described } from '../authoring/protocols/schemas/quantities.ts';
import { assert } from '../kernel/assert.ts';
import { limits } from '../kernel/limits.ts';
import { callKeys } from './calls/call-words.ts';
import { chaosWords, type DecodedChaos } from './chaos/words.ts';
import { environmentWords } from './environment.ts';
import { faultWords, reseedWords, selectorSchemas, type DecodedFault } from './faults/fault-words.ts';
import { wrapWords, type DecodedWrap } from './faults/wrap.ts';
import { carryWords } from './machines/carry.ts';
import { devicesWords } from './machines/devices.ts';
import { machinesWords } from './machines/machines.ts';
import { radioWords } from './machines/radio.ts';
import { ScenarioName } from './name.ts';
import { programWords } from './programs/program-words.ts';
import { expectationWords, type DecodedExpectation } from './properties/expectations.ts';
import { linearizableWords } from './properties/linearizable.ts';
import type { Registry } from './registry.ts';
import { worldNames } from './resolved.ts';
import { Edition } from './stored/edition.ts';
import { KeptDefaults } from './stored/kept-defaults.ts';
import { dataFolderKey, editionKeys, youngerKey } from './top-level-keys.ts';
import { warmWords } from './warm.ts';

const optional = Schema.optionalKey;
const Seed = Schema.Int.check(
  Schema.isBetween({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }, { expected: 'an integer from 0 to 2^53 − 1' }),
);
const Index = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 999_999 }));

/** How many nodes of a role, or which indices. */
const NodesOfRole = Schema.Union([
  Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: limits.nodesMax })),
  Schema.Array(Index),
]).annotate({ description: 'A number of nodes, or their indices.' });

const limitWords = Schema.Struct({
  virtualTime: described(
    optional(DurationUs),
    'Maximum virtual time, up to ten days. The default of 1h grows by an hour for each 16 MiB of the largest model or data set.',
  ),
  stalledAfter: optional(
    Schema.Union([...DurationUsOrOff.members, Schema.Literal('certain')]).annotate({
      description:
        'A simulated run ends as stalled once nothing new has happened for so long: 5m unless stated, or off. With certain, the default of a Flower project, a role must also know that time alone cannot end its wait.',
    }),
  ),
  afterCalls: described(
    optional(DurationUsOrOff),
    'Unless a role concludes it, a run with calls ends so long after its last call and fault: 5s, or off if virtualTime is stated.',
  ),
  taskTimeout: described(
    optional(DurationUs),
    'The real time that one job or task in JavaScript may take, also on a live node. For your own code the default is 120s, and more for a large input.',
  ),
  events: described(
    optional(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: limits.eventsPerRunMax }))),
    'Maximum number of events; 100 million by default.',
  ),
}).annotate({ description: 'Where the run ends even when nodes have more to do.' });

/** The keys that every scenario file may have, independent of its roles. */
function builtInWords(registry: Registry) {
  const roleNames = [...registry.roles.keys()];
  const roleFields = Object.fromEntries(
    [...registry.roles.values()].map(({ name, about }) => [
      name,
      optional(NodesOfRole).annotate({ description: about }),
    ]),
  );
  return {
    name: ScenarioName.check(
      Schema.makeFilter((name) => name !== 'latest', {
        expected: 'a name other than "latest", which is reserved for the newest run',
      }),
    ).annotateKey({ description: 'Names the scenario and its run folders: lower case with dashes, in any script.' }),
    about: optional(Schema.String.annotate({ description: 'What the scenario shows, in a sentence or two.' })),
    seed: described(optional(Seed), 'The seed of all random draws; 1 by default.'),
    salt: described(optional(Seed), 'Mixed into the seed, for different draws under the same seed; 0 by default.'),
    world: described(
      optional(Schema.Literals(worldNames)),
      'The simulator (default), federated rounds without a network or time, live nodes in one process, or live processes over TCP.',
    ),
    nodes: Schema.Struct(roleFields).annotate({ title: 'role', description: 'The nodes of each role.' }),
    roles: optional(
      Schema.Record(
        Schema.String,
        described(Schema.Union([Schema.String, programWords]), 'The path of a role file, or a program.'),
      ).annotate({
        entry: 'NAME',
        description: 'Your own roles by name: role files, and ordinary Node programs.',
      }),
    ),
    ...environmentWords,
    wrap: optional(wrapWords(registry)),
    faults: described(
      optional(Schema.Array(faultWords(roleNames))),
      'Faults to inject. Each has an id and exactly one kind.',
    ),
    chaos: optional(chaosWords(roleNames)),
    buggify: optional(
      Share.annotate({ description: 'The share of buggify points that are enabled, as `chaos` asks for it too.' }),
    ),
    reseed: described(
      optional(Schema.Union([reseedWords, Schema.Array(reseedWords)])),
      'Changes the salt during the run, which redraws everything after that time.',
    ),
    recording: optional(
      Schema.String.annotate({
        description: 'The path of a recording that the run follows, as --from-journal or `check --out` writes it.',
      }),
    ),
    expect: described(
      optional(Schema.Array(expectationWords(registry))),
      'Expectations to check, one per entry. At least one is a `sometimes` or an `eventually`, unless the scenario has calls.',
    ),
    limits: optional(limitWords),
  };
}

type BuiltInFields = ReturnType<typeof builtInWords>;
type BuiltIn = Schema.Struct<Omit<BuiltInFields, 'nodes' | 'expect' | 'wrap' | 'chaos' | 'faults'>>['Type'];

/** A decoded file. Sections are beside the built-in keys. */
export type DecodedScenario = BuiltIn & {
  readonly nodes: Readonly<Record<string, number | readonly number[]>>;
  readonly wrap?: DecodedWrap;
  readonly faults?: readonly DecodedFault[];
  readonly chaos?: DecodedChaos;
  readonly expect?: readonly DecodedExpectation[];
};

const programFolderWord = optional(
  Schema.String.annotate({
    description: 'Where a command such as a trainer is run: a path from the folder of this file.',
  }),
);

const dataFolderWord = optional(
  Schema.String.annotate({
    description: 'Where data files of your own are looked for first: a path from the folder of this file.',
  }),
);

const propertiesWord = optional(
  Schema.Union([Schema.String, Schema.Array(Schema.String)]).annotate({
    description: 'Files that export expectations, such as ./invariants.ts. Each `always` among them is checked.',
  }),
);

const inviteWord = optional(
  Schema.Union([Schema.String, Schema.Array(Schema.String)]).annotate({
    description:
      'The roles whose nodes join by invitation, under a signed roster. It is the default of deploy --invite.',
  }),
);

const cryptographyWord = optional(
  Schema.Literals(['stand-in', 'real']).annotate({
    description:
      'What simulated vaults compute with: fast stand-ins when left out, unless a fault attacks secrets. Live nodes ignore it.',
  }),
);

const varyWord = optional(
  Schema.Array(Schema.String).annotate({
    description:
      "Seeds of sections, such as flower.seed. In a run with an even seed, each one that is not written takes the run's seed.",
  }),
);

const knownFailureWords = Schema.Struct({
  expectation: described(
    optional(Schema.NonEmptyString),
    'The name of the expectation that fails, as a hunt prints it.',
  ),
  message: described(
    optional(Schema.Union([Schema.NonEmptyString, Schema.NonEmptyArray(Schema.NonEmptyString)])),
    "A text that the failure's message contains, or several that it all contains.",
  ),
  because: described(Schema.NonEmptyString, 'Why the failure is accepted. A hunt prints this with its count.'),
  endsRun: described(
    optional(Schema.Boolean),
    'Whether a run cannot go on after it, so that an `eventually` or `atEnd` which that run misses is no further failure.',
  ),
}).check(
  Schema.makeFilter(
    ({ expectation, message }) =>
      expectation !== undefined ||
      message !== undefined ||
      'would accept every failure: add expectation, message or both',
  ),
);

const knownFailuresWord = optional(
  Schema.Array(knownFailureWords).annotate({
    description: 'Failures that a hunt counts, without stopping or failing for them. A single run still fails.',
  }),
);

const editionWord = optional(
  Edition.annotate({
    description: 'The mark of a stored file. It selects no behaviour, and your own files need none.',
  }),
);

/** A schema without its types, for keys that only a registry knows. */
export type LooseSchema = Schema.Codec<unknown, unknown>;

/**
 * What a registry's schema compiles to is found with the schema, so each registry has one: a hunt reads its scenario
 * for every seed.
 */
const schemas = new WeakMap<Registry, LooseSchema>();

/** The schema of a scenario file. */
export function scenarioSchema(registry: Registry): LooseSchema {
  let schema = schemas.get(registry);
  if (schema === undefined) schemas.set(registry, (schema = makeSchema(registry)));
  return schema;
}

function makeSchema(registry: Registry): LooseSchema {
  const builtIn = builtInWords(registry);
  const sections = Object.fromEntries(
    [...registry.sections.values()].map(({ key, about, schema }) => {
      assert(!Object.hasOwn(builtIn, key), `the section "${key}" has the name of a built-in scenario key`);
      return [key, optional(schema.annotate({ description: about }))];
    }),
  );
  const [editionKey] = editionKeys(registry);
  const younger = {
    [dataFolderKey(registry)]: dataFolderWord,
    [youngerKey('programFolder', registry)]: programFolderWord,
    [editionKey]: editionWord,
    [youngerKey('resolved', registry)]: optional(KeptDefaults),
    [youngerKey('cryptography', registry)]: cryptographyWord,
    ...callKeys(registry, selectorSchemas([...registry.roles.keys()])),
    [youngerKey('linearizable', registry)]: optional(linearizableWords),
    [youngerKey('properties', registry)]: propertiesWord,
    [youngerKey('warm', registry)]: optional(warmWords),
    [youngerKey('vary', registry)]: varyWord,
    [youngerKey('knownFailures', registry)]: knownFailuresWord,
    [youngerKey('radio', registry)]: optional(radioWords),
    [youngerKey('devices', registry)]: optional(devicesWords(selectorSchemas([...registry.roles.keys()]).who)),
    [youngerKey('invite', registry)]: inviteWord,
    [youngerKey('machines', registry)]: optional(machinesWords),
    [youngerKey('carry', registry)]: optional(carryWords(selectorSchemas([...registry.roles.keys()]).who)),
  };
  const lifted = [...registry.sections.values()].flatMap(({ topLevel = {} }) => Object.entries(topLevel));
  const sectionFields = Object.fromEntries(lifted.map(([key, schema]) => [key, optional(schema)]));
  return Schema.Struct({ ...builtIn, ...sectionFields, ...sections, ...younger }) as unknown as LooseSchema;
}
