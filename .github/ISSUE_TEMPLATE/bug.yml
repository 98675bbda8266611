name: Bug / 问题反馈
description: Something does not work as the manual says. 可以用中文。
body:
  - type: markdown
    attributes:
      value: |
        If production is affected now, begin with the [emergency page](https://github.com/bluegreen-go/bluegreen/blob/main/docs/emergency.md) ([应急手册](https://github.com/bluegreen-go/bluegreen/blob/main/docs/zh-CN/emergency.md)). Report a vulnerability privately, as SECURITY.md says.
  - type: textarea
    id: steps
    attributes:
      label: What did you do, what happened, and what did you expect? / 操作步骤、实际结果和预期
    validations: {required: true}
  - type: textarea
    id: versions
    attributes:
      label: Versions / 版本
      description: The output of `bluegreen version`, and the versions of the SDK, Nacos, and your RPC and message libraries.
    validations: {required: true}
  - type: textarea
    id: output
    attributes:
      label: Output / 命令输出
      description: "`bluegreen get CHANNEL`, `bluegreen lint` and the plan. Remove secrets and private host names."
      render: text
