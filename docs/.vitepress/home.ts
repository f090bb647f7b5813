/** What the first page of the site shows above the README. */
export const home = {
  layout: 'home',
  hero: {
    name: 'Quorate',
    text: 'Small data that must be right',
    tagline: 'For leaders, locks, jobs and settings: beside your services, or inside them.',
    actions: [
      { theme: 'brand', text: 'Run it', link: '/#install-and-run-it' },
      { theme: 'alt', text: 'Compare it', link: '/#beside-others' },
      { theme: 'alt', text: 'Play with Raft', link: '/playground/index.html', target: '_self' },
    ],
  },
  features: [
    { title: 'I have etcd', details: 'Replace it under the same clients.', link: '/from-etcd' },
    { title: 'I write Node.js', details: 'Leaders, locks, jobs and tests in your service.', link: '/nodejs' },
    {
      title: 'I run machines',
      details: 'Install, secure, watch, back up, upgrade, recover.',
      link: '/running',
    },
    { title: 'I learn Raft', details: 'Read it, play with it, and try to break it.', link: '/learn-raft' },
  ],
};
