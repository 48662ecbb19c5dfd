/**
 * `npm run freeze [-- --new-version EVENT]`: takes additions into the frozen files. It writes nothing if a change is
 * breaking.
 */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { repositoryRoot } from '../../test/tidy/sources.ts';
import { frozenIn, nodeApiFile, textIn } from './descriptions.ts';
import { updatedFiles } from './frozen-files.ts';
import { goClientOf, goFile, goStampOf } from './go-client.ts';

const { values } = parseArgs({ options: { 'new-version': { type: 'string', multiple: true, default: [] } } });
const since = execFileSync('git', ['rev-parse', '--short=8', 'HEAD'], { cwd: repositoryRoot, encoding: 'utf8' }).trim();
const { files, refusals } = await updatedFiles({ raised: values['new-version'], since });

/** Go is needed only if the node's description has changed. */
function updateGoClient(): void {
  const description = frozenIn(nodeApiFile);
  if (!textIn(goFile).startsWith(goStampOf(description))) {
    writeFileSync(join(repositoryRoot, goFile), goClientOf(description));
    process.stdout.write(`Wrote ${goFile}.\n`);
  }
}

if (refusals.length > 0) {
  process.stderr.write(
    `Nothing was written, because these changes break version 1:\n${refusals.map((one) => `  ${one}\n`).join('')}`,
  );
  process.exitCode = 1;
} else {
  const changed = Object.entries(files).filter(([file, text]) => text !== textIn(file));
  for (const [file, text] of changed) writeFileSync(join(repositoryRoot, file), text);
  process.stdout.write(
    changed.length === 0 ? 'The frozen files are current.\n' : `Wrote ${changed.map(([file]) => file).join(', ')}.\n`,
  );
  updateGoClient();
}
