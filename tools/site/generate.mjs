/** Renders the pages with Eleventy, and indexes them with Pagefind, whose search runs in the reader's browser. */

import { readFileSync, readdirSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { Eleventy } from '@11ty/eleventy';
import { slug } from 'github-slugger';
import * as pagefind from 'pagefind';
import { renderPage } from './layout.ts';
import { configureMarkdown } from './markdown.mjs';
import { indexPage, readSidebar } from './sidebar.ts';

const themeFolder = join(import.meta.dirname, 'theme');

/**
 * Returns all files of the site, and writes none.
 *
 * @param {import('./contents.ts').Contents} contents
 * @returns {Promise<import('./output.ts').SiteFiles>}
 */
export async function generateSite(contents) {
  const pages = await renderPages(contents);
  const theme = readdirSync(themeFolder).map((name) => [`theme/${name}`, readFileSync(join(themeFolder, name))]);
  return new Map([...contents.files, ...theme, ...pages, ...(await indexPages(pages))]);
}

/** The HTML of each page, by its address. */
async function renderPages(contents) {
  const site = { contents, sidebar: readSidebar(contents.pages.get(indexPage).markdown), anchorOf: slug };
  const configure = (config) => {
    config.setDynamicPermalinks(false);
    config.amendLibrary('md', (markdown) => configureMarkdown(markdown, contents));
    config.addTemplate('_includes/page.11ty.js', {
      render: ({ source, content }) => renderPage(site, contents.pages.get(source), content),
    });
    for (const [source, { markdown, address }] of contents.pages) {
      // With the engine `md` alone, no template language reads the page, so that `{{` stays text.
      const data = { source, permalink: address, layout: 'page.11ty.js', templateEngineOverride: 'md' };
      config.addTemplate(`${address}.md`, markdown, data);
    }
  };
  const input = relative('.', themeFolder).replaceAll(sep, '/');
  const eleventy = new Eleventy(input, 'site', { config: configure, configPath: false, quietMode: true });
  const rendered = await eleventy.toJSON();
  return new Map(rendered.map(({ url, content }) => [url.replace(/\/$/u, '/index.html').slice(1), content]));
}

/** The files of the search: its index, its script and its dialog. */
async function indexPages(pages) {
  try {
    const { index } = unlessFailed(await pagefind.createIndex());
    for (const [sourcePath, html] of pages) {
      if (!html.includes(' data-pagefind-body>')) continue;
      // Pagefind lists each heading with an anchor below its page, which would repeat the title.
      const content = html.replace(/<h1 id="[^"]*">/u, '<h1>');
      unlessFailed(await index.addHTMLFile({ sourcePath, content }));
    }
    const { files } = unlessFailed(await index.getFiles());
    return files.map(({ path, content }) => [`pagefind/${path.replaceAll(sep, '/')}`, content]);
  } finally {
    await pagefind.close();
  }
}

function unlessFailed(answer) {
  if (answer.errors.length > 0) throw new Error(`Pagefind could not index the pages: ${answer.errors.join('; ')}`);
  return answer;
}
