/** A gallery: the results of several studies in a folder that is kept under version control. */
import { join } from 'node:path';
import type { StudySummary } from '../../analysis/study/summary.ts';
import { writeResults, type FileKind, type OnKept } from '../../platform/own-files.ts';
import { escapeMarkdown } from './markdown.ts';

const indexKind: FileKind = { name: 'page of a gallery', head: /^# Gallery of studies[^]*npx orrery study /u };

/** Writes the first page of a gallery. `command` makes the whole gallery again. Throws `FolderRefused`. */
export function writeGalleryIndex(
  folder: string,
  studies: readonly StudySummary[],
  command: string,
  onKept: OnKept,
): void {
  writeResults([{ path: join(folder, 'index.md'), kind: indexKind, content: galleryIndex(studies, command) }], onKept);
}

const firstSentenceOf = (text: string): string => text.split(/(?<=[.?!])\s+(?=\p{Lu})/u)[0]!;

function galleryIndex(studies: readonly StudySummary[], command: string): string {
  const parts = [
    '# Gallery of studies',
    'Each of these is a file in [sims](../../sims): a scenario, what is varied, and the seeds. Every figure follows from those. ' +
      'A test makes the small grid of each study again and compares it with its `small.csv`, byte for byte.',
    studies
      .map(({ plan }) => `- [${plan.name}](${plan.name}/index.md): ${escapeMarkdown(firstSentenceOf(plan.about))}`)
      .join('\n'),
    '`npx orrery study FILE` makes one study, with a page whose charts can be asked for their numbers (`studies/NAME/study.html`). ' +
      'This makes all of them, and takes some minutes for each:',
    `\`\`\`sh\n${command}\n\`\`\``,
  ];
  return `${parts.join('\n\n')}\n`;
}
