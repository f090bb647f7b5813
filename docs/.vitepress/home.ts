/** What the first page of the site shows above the README. */
export const home = {
  layout: 'home',
  hero: {
    name: 'Quorate',
    text: 'Small data that must be right',
    tagline: 'For leaders, locks, jobs and settings: beside your services, or inside them.',
    actions: [
      { theme: 'brand', text: 'Run it', link: '/#try-it' },
      { theme: 'alt', text: 'Compare it', link: '/#comparison' },
      { theme: 'alt', text: 'Play with Raft', link: '/playground/index.html', target: '_self' },
    ],
  },
  features: [
    {
      title: 'Migrate from etcd',
      details: 'Keep your clients and your data.',
      link: '/getting-started/from-etcd',
    },
    {
      title: 'Use it in Node.js',
      details: 'Leaders, locks, jobs and tests in your service.',
      link: '/guides/nodejs',
    },
    {
      title: 'Operate a cluster',
      details: 'Install, secure, monitor, back up, upgrade, recover.',
      link: '/operating/running',
    },
    {
      title: 'Learn Raft',
      details: 'Read it, play with it, and try to break it.',
      link: '/internals/learn-raft',
    },
  ],
};
