/** `orrery verify`: names each file that differs from a release's signed manifest. */
import { printable, printableJson } from '../../../kernel/text/plain-words.ts';
import { ownPackageFolder, verifyRelease, type Verification } from '../../../platform/release/verify.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import type { Terminal } from '../../../terminal/terminal.ts';

export interface VerifyFlags {
  readonly key: string;
  readonly installed?: string | true;
  readonly locked?: boolean;
  readonly json?: boolean;
}

export function verify(release: string, flags: VerifyFlags, terminal: Terminal): number {
  const installed = flags.installed === true ? ownPackageFolder : flags.installed;
  if (flags.locked && installed === undefined) {
    throw new CommandRefused('--locked checks installed dependencies: add --installed.');
  }
  const found = verifyRelease({ release, keyFile: flags.key, ...(installed === undefined ? {} : { installed }) });
  const verdict = flags.locked && found.verdict === 'intact' && found.unlisted.length > 0 ? 'unlocked' : found.verdict;
  if (flags.json) terminal.result(printableJson({ ...found, verdict }));
  else tell(found, verdict, terminal);
  return verdict === 'intact' ? exitCodes.pass : exitCodes.fail;
}

function tell(found: Verification, verdict: string, terminal: Terminal): void {
  if (found.verdict === 'not-signed') {
    terminal.words(
      'This key did not sign the manifest, or the manifest was changed afterwards. Do not use the release.',
    );
    terminal.result(`verify=${verdict} key=${found.key}`);
    return;
  }
  const { key, version, commit, files, differences, unlisted } = found;
  for (const { kind, path } of differences) terminal.result(`${kind} ${printable(path)}`);
  for (const dependency of unlisted) terminal.result(`unlisted ${printable(dependency)}`);
  if (unlisted.length > 0) {
    terminal.words('"npm ci" in the release folder installs exactly the dependencies that the release lists.');
  }
  terminal.result(
    `verify=${verdict} version=${version} commit=${commit} files=${files} differences=${differences.length} key=${key}`,
  );
}
