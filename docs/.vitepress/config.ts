import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineConfig } from 'vitepress';
import { home } from './home.ts';
import { repositoryLinks } from './links.ts';
import { sidebar } from './navigation.ts';
import { excluded, pageOf, root } from './pages.ts';
import { repositoryUrl } from './repository.ts';
import { searchOptions } from './search.ts';
import { copyStaticFiles, serveStaticFiles } from './static-files.ts';

const logo = readFileSync(join(root, 'docs/images/logo.svg'), 'utf8');

/** The site has every Markdown file of the repository as it is, so the same text reads well in a checkout. */
// oxlint-disable-next-line import/no-default-export -- VitePress looks for it.
export default defineConfig({
  title: 'Quorate',
  description:
    "Quorate is a replicated, linearizable key-value store that speaks etcd's API and also runs inside Node.js",
  lang: 'en',
  head: [['link', { rel: 'icon', href: `data:image/svg+xml,${encodeURIComponent(logo)}` }]],
  srcDir: root,
  srcExclude: [...excluded],
  rewrites: pageOf,
  cacheDir: join(root, 'node_modules/.cache/vitepress'),
  outDir: join(import.meta.dirname, 'dist'),
  markdown: { config: repositoryLinks, html: false },
  transformPageData: (page) => (page.relativePath === 'index.md' ? { frontmatter: home } : {}),
  buildEnd: ({ outDir }) => {
    copyStaticFiles(outDir);
  },
  // Vite would take every HTML file of the repository for an entry, also the templates of the console and the playground.
  vite: { plugins: [serveStaticFiles()], optimizeDeps: { entries: [] } },
  themeConfig: {
    logo: '/images/logo.svg',
    nav: [
      { text: 'Playground', link: '/playground/index.html', target: '_self' },
      { text: 'API', link: '/api/quorate/' },
      { text: 'Commands', link: '/reference/cli' },
      { text: 'Configuration', link: '/reference/configuration' },
    ],
    sidebar: sidebar(),
    outline: [2, 3],
    search: {
      provider: 'local',
      options: { miniSearch: { searchOptions } },
    },
    ...(repositoryUrl === undefined ? {} : { socialLinks: [{ icon: 'git', link: repositoryUrl }] }),
    footer: { message: 'Apache License 2.0' },
  },
});
