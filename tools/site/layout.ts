/** The frame around each page: the bar with the search, the sidebar, and the list of the page's headings. */

import { posix } from 'node:path';
import type { Contents, Page } from './contents.ts';
import { searchTerms } from './search-terms.ts';
import { indexPage, type SidebarGroup, type SidebarSection } from './sidebar.ts';

/** What all pages share. */
export interface Site {
  readonly contents: Contents;
  readonly sidebar: readonly SidebarSection[];
  /** The anchor that GitHub gives to a heading. */
  readonly anchorOf: (heading: string) => string;
}

const escapeHtml = (text: string): string => text.replaceAll(/[&<>"]/gu, (sign) => `&#${sign.charCodeAt(0)};`);
const withoutTags = (html: string): string => html.replaceAll(/<[^>]*>/gu, '');

/** The URL from a page to a path of the site. It is relative, so that the site can be served below any path. */
export function urlFrom(page: Page, address: string): string {
  const path = posix.relative(posix.dirname(`/${page.address}`), `/${address}`);
  return path.split('/').map(encodeURIComponent).join('/');
}

/** The whole HTML document of a page whose Markdown has become `body`. */
export function renderPage(site: Site, page: Page, body: string): string {
  const heading = withoutTags(/<h1[^>]*>(.*?)<\/h1>/su.exec(body)?.[1] ?? escapeHtml(page.address));
  const url = (address: string): string => urlFrom(page, address);
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${heading === 'Orrery' ? heading : `${heading} · Orrery`}</title>
${renderKeywords(site, page)}
<link rel="icon" href="data:,">
<link rel="stylesheet" href="${url('pagefind/pagefind-component-ui.css')}">
<link rel="stylesheet" href="${url('theme/site.css')}">
<script defer src="${url('pagefind/pagefind-component-ui.js')}"></script>
<script defer src="${url('theme/site.js')}"></script>
</head>
<body>
<a class="skip" href="#page-text">Skip to the text</a>
<header>
<button popovertarget="site-menu">Menu</button>
<a href="${url('index.html')}">Orrery</a>
<pagefind-modal-trigger></pagefind-modal-trigger>
</header>
<pagefind-modal></pagefind-modal>
<nav id="site-menu" popover aria-label="Manual">${renderSidebar(site, page)}</nav>
<main id="page-text"${page.isSearchable ? ' data-pagefind-body' : ''}>${body}</main>
${renderOutline(body)}
</body>
</html>
`;
}

/**
 * Gives the search the field's terms that the page explains. By its text alone, a long page ranks below short ones that
 * only mention a term, and "personalization" finds every page about persons, because both words have the same stem.
 */
function renderKeywords({ contents }: Site, page: Page): string {
  const terms = searchTerms.filter(([, path]) => contents.addresses.get(path) === page.address).map(([term]) => term);
  if (terms.length === 0) return '';
  return `<meta name="keywords" content="${escapeHtml(terms.join(', '))}" data-pagefind-meta="keywords[content]">`;
}

function renderOutline(body: string): string {
  const headings = body.matchAll(/<h2 id="([^"]*)">(.*?)<\/h2>/gsu);
  const links = Array.from(headings, ([, anchor, html]) => `<a href="#${anchor}">${withoutTags(html!)}</a>`);
  if (links.length < 2) return '';
  return `<nav class="outline" aria-label="On this page"><p>On this page</p>${links.join('')}</nav>`;
}

function renderSidebar({ contents, sidebar, anchorOf }: Site, page: Page): string {
  const renderLink = (text: string, path: string, anchor?: string): string => {
    const address = contents.addresses.get(path)!;
    const url = urlFrom(page, address) + (anchor === undefined ? '' : `#${anchor}`);
    const current = address === page.address && anchor === undefined ? ' aria-current="page"' : '';
    return `<a href="${escapeHtml(url)}"${current}>${escapeHtml(text)}</a>`;
  };
  const renderGroup = ({ label, links }: SidebarGroup): string => {
    const items = links.map(({ text, path, anchor }) => renderLink(text, path, anchor));
    const head = label === undefined ? items.shift() : `<p>${escapeHtml(label)}</p>`;
    return items.length === 0 ? head! : `${head}<div>${items.join('')}</div>`;
  };
  const lists = (section: SidebarSection, address: string): boolean =>
    section.groups.some(({ links }) => links.some(({ path }) => contents.addresses.get(path) === address));
  // A page that the index does not list, such as a study of the gallery, belongs to the index page above it.
  const opened =
    addressesAbove(page.address)
      .map((address) => sidebar.find((section) => lists(section, address)))
      .find((section) => section !== undefined) ?? sidebar[0];

  const sections = sidebar.map((section) => {
    const { title, groups } = section;
    if (groups.length === 0) return renderLink(title, indexPage, anchorOf(title));
    const summary = `<summary>${escapeHtml(title)}</summary>`;
    return `<details${section === opened ? ' open' : ''}>${summary}${groups.map(renderGroup).join('')}</details>`;
  });
  return [
    renderLink('All pages', indexPage),
    ...sections,
    renderLink('Changelog', 'CHANGELOG.md'),
    renderLink('Security', 'SECURITY.md'),
  ].join('\n');
}

/** An address, followed by those of the index pages of its folder and of the folder above. */
function addressesAbove(address: string): string[] {
  return [address, posix.join(address, '../index.html'), posix.join(address, '../../index.html')];
}
