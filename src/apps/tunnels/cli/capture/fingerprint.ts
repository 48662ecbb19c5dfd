/**
 * `orrery fingerprint`: prints each hello when it is found, so a capture of any size, or one still being written, can
 * be read.
 */
import { printable, printableJson } from '../../../../kernel/text/plain-words.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import { fingerprintsOf } from '../../capture/fingerprints.ts';
import { escapedName, type ClientHello } from '../../capture/hello.ts';
import { knownClientOf } from '../../capture/known-clients.ts';
import { endpointText, type Packet } from '../../capture/packets.ts';
import { readHellos } from './input.ts';

export interface FingerprintFlags {
  readonly raw?: boolean;
  readonly json?: boolean;
}

function linesOf(file: string, hello: ClientHello, packet: Packet | undefined, flags: FingerprintFlags): string[] {
  const prints = fingerprintsOf(hello);
  const [source, destination] =
    packet === undefined ? [null, null] : [endpointText(packet.source), endpointText(packet.destination)];
  const serverName = hello.serverName === undefined ? null : escapedName(hello.serverName);
  const knownAs = knownClientOf(hello)?.name ?? null;
  if (flags.json === true) {
    const place = { file, packet: packet?.number ?? null, timeMs: packet?.timeMs ?? null, source, destination };
    return [
      printableJson({ ...place, over: hello.over, serverName, alpn: hello.alpn.map(escapedName), ...prints, knownAs }),
    ];
  }
  const place =
    packet === undefined ? printable(file) : `${printable(file)}:${packet.number}  ${source} > ${destination}`;
  const line = `${prints.ja4}  ${prints.ja3}  ${place}  ${serverName || '-'}${knownAs === null ? '' : `  (like ${knownAs})`}`;
  if (flags.raw !== true) return [line];
  const { ja4Raw, ja4Original, ja4RawOriginal, ja3Raw } = prints;
  return [
    line,
    `  JA4_r   ${ja4Raw}`,
    `  JA4_o   ${ja4Original}`,
    `  JA4_ro  ${ja4RawOriginal}`,
    `  JA3     ${ja3Raw}`,
  ];
}

/** The exit code of one file. */
async function printFile(file: string, flags: FingerprintFlags, terminal: Terminal): Promise<number> {
  let hellos = 0;
  const note = (kind: string, message: string): void => {
    terminal.words(printable(`orrery: ${message}`));
    if (flags.json === true) terminal.result(printableJson({ file, error: kind, message }));
  };
  try {
    const gaps = await readHellos(file, terminal, (hello, packet) => {
      hellos += 1;
      for (const line of linesOf(file, hello, packet, flags)) terminal.result(line);
    });
    for (const gap of gaps) note('incomplete', `${file}: ${gap}`);
  } catch (error) {
    if (terminal.interrupted.aborted) return exitCodes.interrupted;
    if (!(error instanceof CommandRefused)) throw error;
    note('invalid', error.message);
    return exitCodes.invalid;
  }
  if (hellos > 0) return exitCodes.pass;
  note(
    'vacuous',
    `${file} holds no client hello: start the capture before the connection, and keep whole packets (tcpdump -s 0)`,
  );
  return exitCodes.vacuous;
}

export async function fingerprint(
  files: readonly string[],
  flags: FingerprintFlags,
  terminal: Terminal,
): Promise<number> {
  const codes = new Set<number>();
  for (const file of files) if (!terminal.interrupted.aborted) codes.add(await printFile(file, flags, terminal));
  if (terminal.interrupted.aborted) return exitCodes.interrupted;
  return [exitCodes.invalid, exitCodes.vacuous].find((code) => codes.has(code)) ?? exitCodes.pass;
}
