/** Makes markdown-it render the manual as a git host does. Each rule finds its page's path in `env.source`. */

import { posix } from 'node:path';
import GithubSlugger from 'github-slugger';
import highlighter from 'highlight.js/lib/common';
import { urlFrom } from './layout.ts';

/** The HTML that pages may use. Anything else in angle brackets, such as `<T>`, is text. */
const allowedHtml = /(<!--.*?-->|<\/?(?:a|br|details|img|kbd|picture|source|sub|summary|sup)(?:\s[^<>]*)?\/?>)/su;

/**
 * @param {import('markdown-it').default} markdown
 * @param {import('./contents.ts').Contents} contents
 */
export function configureMarkdown(markdown, contents) {
  markdown.set({ html: true, linkify: true, highlight });
  markdown.linkify.set({ fuzzyLink: false, fuzzyEmail: false });
  // Eleventy turns off code blocks that are only indented.
  markdown.enable('code');
  markdown.core.ruler.push('anchors', addAnchors);
  markdown.core.ruler.push('cells', markLongCells);
  markdown.core.ruler.push('labels', labelCells);
  markdown.core.ruler.push('links', (state) => redirectLinks(state, contents));

  const { rules } = markdown.renderer;
  const renderHtml = (tokens, index) =>
    tokens[index].content
      .split(allowedHtml)
      .map((part) => (allowedHtml.test(part) ? part : markdown.utils.escapeHtml(part)))
      .join('');
  rules.html_inline = renderHtml;
  rules.html_block = renderHtml;
  // A wide table scrolls by itself, and leaves the page as wide as the window.
  rules.table_open = () => '<div class="table"><table>\n';
  rules.table_close = () => '</table></div>\n';
}

/** The empty result leaves the code to markdown-it, which only escapes it. */
function highlight(code, language) {
  if (highlighter.getLanguage(language) === undefined) return '';
  return highlighter.highlight(code, { language, ignoreIllegals: true }).value;
}

function addAnchors({ tokens }) {
  const slugger = new GithubSlugger();
  for (const [index, token] of tokens.entries()) {
    if (token.type === 'heading_open') token.attrSet('id', slugger.slug(textOf(tokens[index + 1])));
  }
}

/** The style sheet gives these cells a minimum width. A narrow window would otherwise show one word a line. */
function markLongCells({ tokens }) {
  for (const [index, token] of tokens.entries()) {
    if (token.type !== 'td_open') continue;
    if (textOf(tokens[index + 1]).length > 40) token.attrSet('class', 'long');
  }
}

/** Gives each cell the heading of its column, which the style sheet shows where it stacks the cells of a row. */
function labelCells({ tokens }) {
  let headings = [];
  let column = 0;
  for (const [index, token] of tokens.entries()) {
    if (token.type === 'table_open') headings = [];
    if (token.type === 'tr_open') column = 0;
    if (token.type === 'th_open') headings.push(textOf(tokens[index + 1]));
    if (token.type === 'td_open') token.attrSet('data-label', headings[column++]);
  }
}

function textOf({ children }) {
  const words = children.filter(({ type }) => type === 'text' || type === 'code_inline');
  return words.map(({ content }) => content).join('');
}

/** Points each link at the place that its target has in the site. */
function redirectLinks({ tokens, env: { source } }, { pages, addresses }) {
  const page = pages.get(source);
  for (const token of tokens.flatMap(({ children }) => children ?? [])) {
    if (token.type !== 'link_open') continue;
    const [, target, anchor] = /^([^#]*)(.*)$/u.exec(token.attrGet('href'));
    if (target === '' || /^[a-z][a-z\d+.-]*:/iu.test(target)) continue;
    const path = posix.join(posix.dirname(page.address), decodeURIComponent(target)).replace(/\/$/u, '');
    if (!addresses.has(path)) throw new Error(`${source} links to ${target}. Write the link as [text](relative/path).`);
    token.attrSet('href', urlFrom(page, addresses.get(path)) + anchor);
  }
}
