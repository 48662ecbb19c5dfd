/**
 * `npm run pin -- "REASON"`: runs the scenarios that ship and pins the traces that have changed, with
 * the reason for it above each. The reason belongs into the message of the commit as well.
 */
import { existsSync, writeFileSync } from 'node:fs';
import {
  pinnedFile,
  pinnedLines,
  pinnedScenarios,
  pinnedText,
  traceLine,
} from '../test/support/simulations/pinned-traces.ts';

const reason = process.argv.slice(2).join(' ').trim();
if (!/^\S.{9,}$/u.test(reason)) {
  process.stderr.write(
    'Why do traces change? Expected one line of ten letters or more: npm run pin -- "frames carry their term"\n',
  );
  process.exitCode = 2;
} else {
  const before = existsSync(pinnedFile) ? pinnedLines() : new Map<string, { line: string; reason: string }>();
  const after = new Map<string, { line: string; reason: string }>();
  for (const file of pinnedScenarios()) {
    const line = await traceLine(file);
    const pinned = before.get(file);
    const isSame = pinned?.line === line;
    after.set(file, isSame ? pinned : { line, reason });
    if (!isSame) process.stdout.write(`${line}\n`);
  }
  writeFileSync(pinnedFile, pinnedText(after));
}
