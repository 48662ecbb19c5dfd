/** `orrery tunnel classify`: judges a user's own captures with the classifier that labels the carriers. */
import { counted, printable } from '../../../../kernel/text/plain-words.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import { readSessions, sessionsMax } from '../../disguise/captured-sessions.ts';
import { accuracyMax, classify, describeRecognition, sessionsMin, verdictOf } from '../../disguise/classify.ts';
import type { SeenSession } from '../../disguise/features.ts';
import { withInput } from '../capture/input.ts';

export interface ClassifyFlags {
  readonly tunnel: readonly string[];
  readonly ordinary: readonly string[];
  readonly json?: boolean;
}

const outcomes = {
  recognisable: [exitCodes.fail, `recognisable: the accuracy is above ${accuracyMax}`],
  undecided: [exitCodes.vacuous, `undecided: the interval reaches above ${accuracyMax}; capture more sessions`],
  blends: [exitCodes.pass, 'blends: this classifier does not tell the tunnel from this traffic; a stronger one may'],
} as const;

async function sessionsOf(flag: string, files: readonly string[], terminal: Terminal): Promise<SeenSession[]> {
  const all: SeenSession[] = [];
  for (const file of files) {
    const advice = 'name a pcap or pcapng file';
    const { sessions, gaps } = await withInput(file, terminal, advice, (chunks) =>
      readSessions(chunks, sessionsMax - all.length),
    );
    for (const gap of gaps) terminal.words(printable(`orrery: ${file}: ${gap}`));
    all.push(...sessions);
  }
  if (all.length >= sessionsMin) return all;
  const advice = `capture at least ${sessionsMin}, better 300, and let one client's sessions with one server begin more than 5 s apart`;
  throw new CommandRefused(`the captures of ${flag} hold ${counted(all.length, 'session')}: ${advice}`);
}

export async function classifyCaptures(flags: ClassifyFlags, terminal: Terminal): Promise<number> {
  // A session that is read twice is not unseen when it is judged.
  const twice = [...flags.tunnel, ...flags.ordinary].find((file, index, files) => files.indexOf(file) < index);
  if (twice !== undefined) throw new CommandRefused(`${twice} is named twice: name each capture once`);
  try {
    const tunnel = await sessionsOf('--tunnel', flags.tunnel, terminal);
    const ordinary = await sessionsOf('--ordinary', flags.ordinary, terminal);
    const recognition = classify(ordinary, tunnel);
    const verdict = verdictOf(recognition);
    const [exitCode, words] = outcomes[verdict];
    const counts = `${tunnel.length} sessions of the tunnel, ${ordinary.length} ordinary`;
    const lines =
      flags.json === true
        ? [
            JSON.stringify({
              verdict,
              ...recognition,
              tunnelSessions: tunnel.length,
              ordinarySessions: ordinary.length,
            }),
          ]
        : [counts, `balanced accuracy ${describeRecognition(recognition)}`, words];
    for (const line of lines) terminal.result(line);
    return exitCode;
  } catch (error) {
    if (terminal.interrupted.aborted) return exitCodes.interrupted;
    throw error;
  }
}
