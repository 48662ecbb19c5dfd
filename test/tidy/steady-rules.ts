/** Rules against tests that fail by chance. docs/project/contributing.md explains them. */
import type { Finding } from './finding.ts';
import type { CallFact, ParsedSource } from './syntax.ts';

interface Rule {
  readonly what: string;
  readonly instead: string;
  readonly find: (source: ParsedSource) => readonly { readonly line: number }[];
  /** Beginnings of paths below test/ to which the rule does not apply. */
  readonly except?: readonly string[];
}

/** These tests call every ambient API, to see it refused. */
const tripwireTests = ['host/tripwires', 'platform/tripwires'];

/** Programs under test, whose timers, ports and chance are simulated. Runs of them over real sockets are repeated. */
const programUnderTest =
  /^test\/programs\/(?:(?:packages|conformance|orms|process|sqlite)\/.*\.mjs|own-transport\/peer\.ts)$/u;

const testTimeoutMs = 600_000;
const signalTimeoutMsMin = 60_000;

/** The value of a number literal, or NaN. */
const numberOf = (text: string | undefined): number => Number(text?.replaceAll('_', ''));

function isDelay({ name, isInLoop }: CallFact): boolean {
  // A loop that sleeps between its looks waits for a condition.
  return !isInLoop && /^(?:(?:globalThis\.)?setTimeout|sleep|Atomics\.wait|\w+\.waitForTimeout)$/u.test(name);
}

function isShortTimeout({ name, args }: CallFact): boolean {
  if (/^(?:expect\.poll|vi\.waitFor|vi\.waitUntil)$/u.test(name)) return args[1]?.includes('patiently') !== true;
  if (name === 'AbortSignal.timeout') return numberOf(args[0]) < signalTimeoutMsMin;
  if (!/^(?:it|test|beforeAll|beforeEach)\b/u.test(name) || args.length < 2) return false;
  const option = /^\{.*\btimeout: ([\d_]+)/u.exec(args[1]!)?.[1];
  return numberOf(option ?? args.at(-1)) < testTimeoutMs;
}

const clock = /\b(?:performance\.now|Date\.now|process\.hrtime(?:\.bigint)?|process\.cpuUsage)\(/u;

/** Upper bounds on the reading of a clock, or on a constant that was computed from one. */
function boundsOnTime({ calls, text }: ParsedSource): CallFact[] {
  if (!clock.test(text)) return [];
  const constants = [...text.matchAll(/const (\w+) = (.*)/gu)];
  const times = new Set(constants.filter(([, , value]) => clock.test(value!)).map(([, name]) => name));
  const bounds = calls.filter(({ name }) => /\.toBe(?:LessThan|LessThanOrEqual|CloseTo)$/u.test(name));
  return bounds.filter(({ name }) => clock.test(name) || name.split(/\W+/u).some((word) => times.has(word)));
}

const nodeDraw = /^(?:random(?:Bytes|Int|Fill|FillSync)|getRandomValues)$/u;
const globalDraw = /^Math\.random$|^crypto\.random(?:Bytes|Int|Fill)|\.(?:getRandomValues|resetConfigureGlobal)$/u;
const liveWorld = /world\W{1,4}(?:memory|tcp)\b/u;

const rules: readonly Rule[] = [
  {
    what: 'a fixed delay',
    instead: 'wait for the condition or for a later event, or use a fake clock',
    find: ({ calls }) => calls.filter(isDelay),
    except: [
      ...tripwireTests,
      // It records an earlier release, and no test runs it.
      'compatibility/record-deployments',
      // These set the pace of traffic, and wait for no result.
      'apps/tunnels/cli/tunnel/slow-line',
      'programs/packages/for-real',
      'programs/postgres/run-probes',
      'support/traffic/',
      'support/tunnels/silent-relay',
      'support/live/flooding-program',
      'support/live/hostile-peer',
      'support/live/real-time-world',
      'support/live/talking-node',
      // These hang or stall on purpose, and a longer stall changes nothing.
      'analysis/study/mischief',
      'support/learning/planted-trainer',
      'platform/http/gated-server',
    ],
  },
  {
    what: 'a redirection of warnings, which later files of this process inherit',
    instead: 'read them with capturePrinted of test/support/printed.ts',
    find: ({ calls }) => calls.filter(({ name }) => name === 'writeWarningsTo'),
  },
  {
    what: 'a time-out that a busy machine may reach',
    instead: 'poll with `patiently` of test/support/patience.ts, and leave a test its usual time-out',
    find: ({ calls }) => calls.filter(isShortTimeout),
    // Its signal ends an operation that is never answered.
    except: ['live/node/host/operations'],
  },
  {
    what: 'an upper bound on real time',
    instead: 'count steps, runs or bytes, and measure speed in bench',
    find: boundsOnTime,
    except: tripwireTests,
  },
  {
    what: 'a port that another process may take',
    instead: 'listen on port 0, or reserve one with test/support/ports.ts',
    find: ({ calls, functions }) => [
      ...calls.filter(({ name, args }) => name.endsWith('.listen') && numberOf(args[0]) > 0),
      ...functions.filter(({ name }) => /(?:free|unused|closed|spare)Ports?$/iu.test(name)),
    ],
    except: ['support/ports'],
  },
  {
    what: 'a draw that does not follow from the seed of the tests',
    instead: 'use test/support/random.ts',
    find: ({ imports, members }) => [
      ...imports.filter(
        ({ specifier, names }) => specifier === 'node:crypto' && names.some((name) => nodeDraw.test(name)),
      ),
      ...members.filter(({ name }) => globalDraw.test(name)),
    ],
    // The planted trainer has to be caught giving different results. A user's job draws from a seeded Math.random.
    except: [...tripwireTests, 'support/learning/planted-trainer', 'end-to-end/journeys/naive-bayes'],
  },
  {
    what: 'a property that is not awaited, so that its test passes whatever it finds',
    instead: 'import fast-check as `fc`, and write `await fc.assert(…)`',
    find: ({ calls, imports }) => [
      ...calls.filter(({ name, isAwaited }) => /^(?:fc\s*\.assert|forPrograms)$/u.test(name) && !isAwaited),
      ...imports.filter(({ specifier, names }) => specifier === 'fast-check' && names.includes('assert')),
    ],
  },
  {
    what: 'a live run with a setting of the network that live worlds ignore',
    instead: 'inject a frame or link fault',
    find: ({ calls }) =>
      calls.filter(({ name, args }) => {
        const body = /^(?:it|test)\b/u.test(name) ? (args[1] ?? '') : '';
        return liveWorld.test(body) && /network\.(?:loss|duplicate|reorder)=(?!0%)/u.test(body);
      }),
    // It prints a command, and runs none.
    except: ['cli/lines'],
  },
];

export function checkSteadiness(source: ParsedSource): Finding[] {
  const file = source.path;
  if (!file.startsWith('test/') || programUnderTest.test(file)) return [];
  return rules
    .filter(({ except = [] }) => !except.some((start) => file.startsWith(`test/${start}`)))
    .flatMap(({ what, instead, find }) => find(source).map(({ line }) => ({ file, line, what, instead })));
}
