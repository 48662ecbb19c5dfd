/** story.json of a run folder. It lets pages show the story without executing the run's code. */
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import * as Schema from 'effect/Schema';
import { FailureStory } from '../../analysis/results/story.ts';
import { isOwnFailure } from '../../judge/verdict.ts';
import { decodeText } from '../../kernel/text/text-encoding.ts';
import { writeOwnFiles } from '../../platform/own-files.ts';
import { runFiles } from '../../run/folder/place.ts';
import { jsonKind } from '../file-kinds.ts';

const fileBytesMax = 4_194_304;
const StoryFile = Schema.Struct({ format: Schema.Literal(1), trace: Schema.String, story: FailureStory });

/** Stores the story of the run with this trace. Throws `FolderRefused`. */
export function writeStory(folder: string, trace: string, story: FailureStory): void {
  const content = `${JSON.stringify({ format: 1, trace, story }, null, 2)}\n`;
  writeOwnFiles({ path: join(folder, runFiles.story), kind: jsonKind('story', 'format', 'trace', 'story'), content });
}

/** The content of a small JSON file of a run's folder. Throws if the file is missing, too large or no JSON. */
export function readJsonFile(path: string): unknown {
  const found = statSync(path);
  if (!found.isFile() || found.size > fileBytesMax) {
    throw new Error(`${path} is no file of at most ${fileBytesMax} bytes`);
  }
  return JSON.parse(decodeText(readFileSync(path)).text);
}

/** The stored story; undefined if its file is missing, damaged, of a later format or of another run. */
export function readStory(folder: string, run: { verdict: string; trace: string }): FailureStory | undefined {
  if (!isOwnFailure(run.verdict)) return undefined;
  try {
    const { trace, story } = Schema.decodeUnknownSync(StoryFile)(readJsonFile(join(folder, runFiles.story)));
    return trace === run.trace ? story : undefined;
  } catch {
    return undefined;
  }
}
