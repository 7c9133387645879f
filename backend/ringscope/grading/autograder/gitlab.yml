grade:
  image: debian:12-slim
  timeout: 20 minutes
  script:
    - bash .autograder/setup.sh
    - bash .autograder/grade.sh . --book ringscope-grades --regrade
  artifacts:
    when: always
    expose_as: grade
    paths: [ringscope-grades/index.html]
    reports:
      junit: ringscope-grades/junit.xml
