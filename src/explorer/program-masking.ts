/** What the explorer needs to show programs without their credentials. */
import { sentBy } from '../analysis/time-travel/frame-of-event.ts';
import type { Value, ValueMap } from '../kernel/codec.ts';
import { toHex } from '../kernel/encoding/bytes.ts';
import { programPayloadOf, payloadText } from '../kernel/user-code/program-payloads.ts';
import { isRecord } from '../kernel/values/rich-values.ts';
import { mask, type Masker } from '../programs/wire/masker.ts';
import { Traffic } from '../programs/wire/traffic.ts';
import { maskerOfText } from '../scenario/programs/program-secrets.ts';
import type { ShownRun } from './shown-run.ts';

/** After each batch of this many events, the server answers other requests. */
const eventsPerBatch = 5_000;

const maskers = new WeakMap<ShownRun, Masker | undefined>();
const traffics = new WeakMap<ShownRun, Promise<Traffic>>();

/** Returns the cached masker for a run's secrets, or undefined if the run has neither programs nor credentials. */
export function maskerOfRun(run: ShownRun): Masker | undefined {
  if (!maskers.has(run)) maskers.set(run, maskerOfText(run.scenarioText, run.listSecrets()));
  return maskers.get(run);
}

/** A copy of plain data without credentials. */
export const maskForRun = <Data>(run: ShownRun, data: Data): Data => maskerOfRun(run)?.maskValue(data) ?? data;

/** Whether the decoded text of a message has all its bytes as they are, so that they reveal nothing more. */
function isShownVerbatim(message: ValueMap, traffic: Traffic): boolean {
  const bytes = programPayloadOf(message);
  if (bytes === undefined) return false;

  const shown = traffic.describeInFull(message) ?? '';
  return !shown.includes(mask) && shown.includes(payloadText(bytes)?.trim() ?? toHex(bytes));
}

/** Masks an input, a command or a state. Bytes become their number, unless they are known to hold no credential. */
export function maskStepValue(value: Value, traffic: Traffic): Value {
  if (!isRecord(value)) return traffic.masker.maskValue(value);
  if (isShownVerbatim(value, traffic)) return value;

  const masked = traffic.masker.maskValue(value);
  return isRecord(value['message']) ? { ...masked, message: maskStepValue(value['message'], traffic) } : masked;
}

async function readTraffic({ events, records }: ShownRun, masker: Masker): Promise<Traffic> {
  const traffic = new Traffic(masker);
  for (let place = 0; place < events.length; place += 1) {
    if ((place + 1) % eventsPerBatch === 0) await new Promise((done) => setTimeout(done));
    const event = events.at(place);
    if (event.origin !== 'lost') for (const { message } of sentBy(records, event)) traffic.addMessage(message);
  }
  return traffic;
}

/** What the programs of a run sent, which is read from its trace once; undefined if it has none. */
export async function trafficOfRun(run: ShownRun): Promise<Traffic | undefined> {
  const masker = maskerOfRun(run);
  if (masker !== undefined && !traffics.has(run)) traffics.set(run, readTraffic(run, masker));
  return traffics.get(run);
}
