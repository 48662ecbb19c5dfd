/**
 * Keeps the quotations of the source in the written reference pages up to date. They give formats, methods and limits to
 * users, who lack the source.
 *
 * A comment `<!-- Quotes FILE -->` before a fenced block fills that block with the file's header comment.
 * `Quotes FILE NAME…` fills it with these declarations, and `Quotes FILE NAME?…` only with their comments.
 */
import { parseSync } from 'vite';
import { present } from '../../src/kernel/assert.ts';
import { readText } from './written-text.ts';

const quotation = /^(<!-- Quotes ([^\n]+) -->\n)```\w*\n.*?^```$/gmsu;

const fence = (language: string, text: string): string => `\`\`\`${language}\n${text}\n\`\`\``;
const withoutStars = (comment: string): string => comment.replaceAll(/^ ?\* ?/gmu, '').trim();

/** The fenced block for an entry such as `FILE NAME…`. */
function quote(entry: string): string {
  const [path = '', ...names] = entry.split(' ');
  const source = readText(path);
  const { program, comments } = parseSync(path, source);
  if (names.length === 0) return fence('text', withoutStars(present(comments[0], `the header of ${path}`).value));

  const parts = names.map((name) => {
    const opening = new RegExp(`^(?:export )?(?:const|function|interface|type) ${name.replace('?', '')}\\b`, 'u');
    const found = program.body.find((node) => opening.test(source.slice(node.start, node.end)));
    const { start, end } = present(found, `the declaration ${name} in ${path}`);
    const comment = comments.find((one) => one.end + 1 === start);
    if (!name.endsWith('?')) return source.slice(comment?.start ?? start, end).replace(/^export /mu, '');
    return `${name.slice(0, -1)}: ${withoutStars(present(comment, `the comment of ${name} in ${path}`).value)}`;
  });
  return fence(entry.endsWith('?') ? 'text' : 'ts', parts.join('\n\n'));
}

/** A page with its quotations renewed. Throws if one names something that is gone. */
export const renewQuotations = (page: string): string =>
  page.replaceAll(quotation, (_, comment: string, entry: string) => comment + quote(entry));
