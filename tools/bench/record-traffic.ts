/**
 * Records traffic on loopback. `node tools/bench/record-traffic.ts scripts` writes the sessions that the shaping
 * `mimic` follows. `node tools/bench/record-traffic.ts [CARRIER…]` writes the sessions on which the classifier judges
 * the carriers. No session serves both.
 */
import { writeFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { classify, describeRecognition } from '../../src/apps/tunnels/disguise/classify.ts';
import { carrierNames, type CarrierName } from '../../src/protocols/tunnels/tunnel/addresses.ts';
import { applications, type Application, type Surroundings } from '../../test/support/traffic/applications.ts';
import { interleave, recordSession, withSurroundings } from '../../test/support/traffic/recording.ts';
import {
  mimicDigest,
  mimicDigestFile,
  ordinaryFor,
  recordingFile,
  variantsOf,
  type OrdinaryKind,
  type Recording,
} from '../../test/support/traffic/recordings.ts';
import type { Path } from '../../test/support/traffic/tap.ts';
import { tunnelOver } from '../../test/support/traffic/tunnel-use.ts';

const print = (line: string): void => void process.stdout.write(`${line}\n`);
const times = <T>(count: number, job: T): T[] => Array.from({ length: count }, () => job);

/** The sessions of each set of scripts. */
const scriptSources: Readonly<Record<string, readonly [OrdinaryKind, count: number]>> = {
  pages: ['pages-h2', 10],
  editor: ['editor-node', 176],
  feed: ['feed', 16],
  'look-ups': ['look-ups', 16],
};

/**
 * One session as its server saw it: the size of the opening request, then each message's size and delay in
 * milliseconds.
 */
async function recordScript(surroundings: Surroundings, kind: OrdinaryKind): Promise<string> {
  const numbers = [0];
  let lastMs: number | undefined;
  await recordSession(surroundings, applications[kind], 'none', {
    opened: (bytes) => numbers.splice(0, 1, bytes),
    message(bytes) {
      const nowMs = performance.now();
      numbers.push(bytes, Math.floor(nowMs - (lastMs ?? nowMs)));
      lastMs = nowMs;
    },
  });
  // A stalled machine leaves a session without the later exchanges that the shaper needs.
  return numbers.length > 12 ? numbers.join(' ') : recordScript(surroundings, kind);
}

async function recordScripts(surroundings: Surroundings): Promise<void> {
  const entries: string[] = [];
  for (const [name, [kind, count]] of Object.entries(scriptSources)) {
    const scripts: string[] = [];
    await interleave(
      times(count, async () => scripts.push(await recordScript(surroundings, kind))),
      name === 'pages' ? 700 : 100,
    );
    entries.push(`  '${name}': \`\n${scripts.join('; ').replaceAll(/(.{1,139})(?: |$)/gu, '$1\n')}\`,\n`);
  }
  const head = `/**
 * Written by \`node tools/bench/record-traffic.ts scripts\`: ordinary sessions for the shaping \`mimic\`, separated by semicolons. Each has
 * the size of its opening request, then for each message its size (negative from the server) and the milliseconds before it.
 */`;
  const file = new URL('../../src/apps/tunnels/disguise/recorded-scripts.ts', import.meta.url);
  writeFileSync(file, `${head}\nexport const recordedScripts = {\n${entries.join('')}};\n`);
}

async function recordCarrier(surroundings: Surroundings, carrier: CarrierName): Promise<void> {
  const classes = [
    ...ordinaryFor[carrier].map((kind): [string, Application] => [kind, applications[kind]]),
    ...variantsOf(carrier).map((variant): [string, Application] => [variant.shaping, tunnelOver(variant)]),
  ];
  const recording: Recording = {};
  const jobs = classes.flatMap(([name, application]) => {
    const record = (key: string, path: Path) => async (): Promise<void> => {
      const session = await recordSession(surroundings, application, path);
      (recording[key] ??= []).push(session);
    };
    // Few sessions show that a carrier is recognisable. It takes many to show that it is not.
    if (carrier !== 'websocket' || !['editor-node', 'mimic'].includes(name)) return times(30, record(name, 'network'));
    return [...times(300, record(name, 'network')), ...times(100, record(`${name} without path`, 'none'))];
  });
  await interleave(jobs, carrier === 'websocket' ? 80 : 300);
  writeFileSync(recordingFile(carrier), gzipSync(JSON.stringify(recording), { level: 9 }));
  if (carrier === 'websocket') writeFileSync(mimicDigestFile, mimicDigest());
  for (const kind of ordinaryFor[carrier]) {
    for (const { shaping } of variantsOf(carrier)) {
      print(
        `${carrier} ${shaping} against ${kind}: ${describeRecognition(classify(recording[kind]!, recording[shaping]!))}`,
      );
    }
  }
}

const wanted = process.argv.slice(2);
const carriers = carrierNames.filter((carrier) => wanted.length === 0 || wanted.includes(carrier));
if (wanted.join(' ') === 'scripts') await withSurroundings('tcp', recordScripts);
else if (carriers.length < wanted.length) {
  process.stderr.write(`record-traffic: expected the word scripts, or some of ${carrierNames.join(', ')}\n`);
  process.exitCode = 2;
} else {
  for (const carrier of carriers) {
    await withSurroundings(carrier === 'h3' ? 'quic' : 'tcp', (shared) => recordCarrier(shared, carrier));
  }
}
