/** The story of a failure within a hunt's page, marked so that a later command can replace it by a fuller one. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { h, type JSX } from 'preact';
import { renderToStaticMarkup } from 'preact-render-to-string';
import { countUntested, type FailureSketch } from '../../analysis/results/story.ts';
import { printableLines } from '../../kernel/text/plain-words.ts';
import { writeOwnFiles } from '../../platform/own-files.ts';
import { pageKind } from '../file-kinds.ts';
import { StoryView } from '../story/view.ts';

const pageBytesMax = 64 * 1_048_576;

/** A story, marked with its failure's key and its `countUntested`. A sketch has Infinity, so any story replaces it. */
export function renderPageStory({ key, story }: FailureSketch, untested = Infinity): JSX.Element {
  return h('article', { 'data-failure': key, 'data-untested': untested }, h(StoryView, { story }));
}

/** Writes a story into a page that shows less of the same failure, and returns whether it did. */
export function completeHuntPage(path: string, told: FailureSketch): boolean {
  const found = existsSync(path) ? statSync(path) : undefined;
  if (found?.isFile() !== true || found.size > pageBytesMax) return false;

  const page = readFileSync(path, 'utf8');
  const untested = countUntested(told.story);
  const marked = new RegExp(`<article data-failure="${told.key}" data-untested="(\\w+)">.*?</article>`, 'su');
  if (Number(marked.exec(page)?.[1] ?? 0) <= untested) return false;

  const content = page.replace(marked, () => printableLines(renderToStaticMarkup(renderPageStory(told, untested))));
  writeOwnFiles({ path, kind: pageKind, content });
  return true;
}
