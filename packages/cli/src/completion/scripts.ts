import type { Menu } from './menus.ts';

/**
 * The functions that make the completion script of each shell. All scripts work alike: they find the menu by the
 * commands on the line, and offer its choices. They do not run `quorate`, because its start would delay each Tab.
 */
export const scripts = { bash: bashScript, zsh: zshScript, fish: fishScript } as const;

function bashScript(menus: readonly Menu[]): string {
  const choices = menus.map(
    ({ path, choices: words }) =>
      `    ${quoted(path)}) choices=${quoted(words.map(({ word }) => word).join(' '))} ;;`,
  );
  return `# Completes words of quorate in bash. Made by "quorate completion bash".
_quorate() {
  local menu='' choices='' word current=\${COMP_WORDS[COMP_CWORD]} previous=\${COMP_WORDS[COMP_CWORD-1]}
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case "$menu $word" in ${pathsOf(menus)}) menu="$menu $word" ;; esac
  done
  COMPREPLY=()
  case "$menu $previous" in ${fileOptionsOf(menus)}) COMPREPLY=($(compgen -f -- "$current")); return ;; esac
  case "$menu" in
${choices.join('\n')}
  esac
  COMPREPLY=($(compgen -W "$choices" -- "$current"))
  case "$menu" in ${filePathsOf(menus)}) COMPREPLY+=($(compgen -f -- "$current")) ;; esac
}
complete -o bashdefault -F _quorate quorate
`;
}

function zshScript(menus: readonly Menu[]): string {
  const choices = menus.map(({ path, choices: words }) => {
    const described = words.map(({ word, summary }) => quoted(`${word}:${summary}`));
    return `    ${quoted(path)}) choices=(${described.join(' ')}) ;;`;
  });
  return `#compdef quorate
# Completes words of quorate in zsh. Made by "quorate completion zsh".
_quorate() {
  local menu='' word
  local -a choices
  for word in "\${(@)words[2,CURRENT-1]}"; do
    case "$menu $word" in (${pathsOf(menus)}) menu="$menu $word" ;; esac
  done
  case "$menu \${words[CURRENT-1]}" in (${fileOptionsOf(menus)}) _files; return ;; esac
  case "$menu" in
${choices.map((line) => line.replace(/^ {4}/, '    (')).join('\n')}
  esac
  _describe 'quorate' choices
  case "$menu" in (${filePathsOf(menus)}) _files ;; esac
}
if [ "$funcstack[1]" = "_quorate" ]; then _quorate "$@"; else compdef _quorate quorate; fi
`;
}

function fishScript(menus: readonly Menu[]): string {
  const choices = menus.map(({ path, choices: words }) => {
    const described = words.map(({ word, summary }) => quoted(`${word}\t${summary}`));
    return `    case ${quoted(path)}\n      printf '%s\\n' ${described.join(' ')}`;
  });
  const cases = (list: string): string => list.replaceAll('|', ' ');
  return `# Completes words of quorate in fish. Made by "quorate completion fish".
function __quorate_choices
  set -l menu ''
  set -l typed (commandline -opc)
  for word in $typed[2..-1]
    switch "$menu $word"
      case ${cases(pathsOf(menus))}
        set menu "$menu $word"
    end
  end
  switch "$menu $typed[-1]"
    case ${cases(fileOptionsOf(menus))}
      __fish_complete_path (commandline -ct)
      return
  end
  switch "$menu"
${choices.join('\n')}
  end
  switch "$menu"
    case ${cases(filePathsOf(menus))}
      __fish_complete_path (commandline -ct)
  end
end
complete -c quorate -f -a '(__quorate_choices)'
`;
}

/** A `case` pattern that matches the names of all commands. */
function pathsOf(menus: readonly Menu[]): string {
  return menus
    .slice(1)
    .map(({ path }) => quoted(path))
    .join('|');
}

function filePathsOf(menus: readonly Menu[]): string {
  return menus
    .filter(({ takesFiles }) => takesFiles)
    .map(({ path }) => quoted(path))
    .join('|');
}

function fileOptionsOf(menus: readonly Menu[]): string {
  return menus
    .flatMap(({ path, fileOptions }) => fileOptions.map((option) => quoted(`${path} ${option}`)))
    .join('|');
}

/** Quotes a word for all three shells. */
function quoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}
