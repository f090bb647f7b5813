name: Bug report
description: Something does not work as the manual says. For a vulnerability, see SECURITY.md instead.
body:
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
      description: A small program or a few commands that show it help most.
    validations:
      required: true
  - type: textarea
    id: doctor
    attributes:
      label: Output of quorate doctor
      description: Run `quorate doctor` with your `--endpoints`, or with `--data-dir` for a shared store. In a project that has installed Quorate, the command is `node_modules/.bin/quorate`. The output has host names and paths, so remove what is private.
      render: text
  - type: input
    id: versions
    attributes:
      label: Releases of Quorate and Node.js, and the operating system
    validations:
      required: true
